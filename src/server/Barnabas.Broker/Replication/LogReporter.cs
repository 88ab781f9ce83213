using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Controller;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>This broker's view of an offline partition: its report, and the facts that follow from that report alone.</summary>
internal sealed record ComparedPartition(TopicIdPartition Id, LogReport Report, OfflinePartition Facts)
{
    public TopicPartition TopicPartition => new(Id.Topic, Id.Partition);

    /// <summary>The replica that the controller can elect because of this report, or null.</summary>
    public ReplicaFacts? Electable => Facts.ChooseLeader(Election.Online).Leader is { End: not null } leader && leader == Facts.Nominee ? leader : null;
}

/// <summary>
/// Sends each <see cref="LogReport"/> to the active controller when it changes, and times the wait for missing replicas. Runs in the loop of
/// <see cref="ReplicaLogComparison"/>.
/// </summary>
internal sealed class LogReporter(
    int localId,
    ControllerChannel controller,
    Func<int> controllerEpoch,
    TimeSpan replicaTimeout,
    TimeProvider time,
    ILogger logger
)
{
    private const int FailuresBeforeWarning = 5;
    private const int MaxPerRequest = 2000;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    // When the wait for each partition's replicas began.
    private Dictionary<(TopicIdPartition Id, int LeaderEpoch), long> _waitingSince = [];

    // Apache Kafka's controllers log each report that they reject, so an unchanged one is not repeated.
    private Dictionary<TopicIdPartition, Delivery> _delivered = [];
    private int _failures;
    private long _warnedAt = time.GetTimestamp();

    /// <summary>Whether barnabas.election.replica.wait.ms has elapsed since the partition first had a nominee in this leader epoch.</summary>
    public bool HasWaited(TopicIdPartition id, int leaderEpoch) =>
        _waitingSince.TryGetValue((id, leaderEpoch), out var since) && time.GetElapsedTime(since) >= replicaTimeout;

    /// <summary>Reports the given partitions, and discards the state of all others.</summary>
    public async Task ReportAsync(List<ComparedPartition> partitions, CancellationToken cancellation)
    {
        TrackWaits(partitions);
        var (epoch, previous) = (controllerEpoch(), _delivered);
        List<(ComparedPartition Partition, AlterPartitionRequest.PartitionData Data, Delivery Delivery)> changed = [];
        _delivered = [];
        foreach (var partition in partitions)
        {
            var data = Describe(partition);
            var delivery = new Delivery(
                epoch,
                partition.Report.BrokerEpoch,
                data.PartitionEpoch,
                Convert.ToBase64String(data.UnknownTaggedFields![0].Data.Span)
            );
            // A report that allows an election is repeated until the metadata shows a leader.
            if (partition.Electable is null && previous.GetValueOrDefault(partition.Id) == delivery)
                _delivered[partition.Id] = delivery;
            else
                changed.Add((partition, data, delivery));
        }
        foreach (var batch in changed.Chunk(MaxPerRequest))
        {
            var request = new AlterPartitionRequest { BrokerId = localId, BrokerEpoch = batch[0].Delivery.BrokerEpoch };
            foreach (var topic in batch.GroupBy(entry => entry.Partition.Id.TopicId, entry => entry.Data))
                request.Topics.Add(new() { TopicId = topic.Key, Partitions = [.. topic] });
            if (!await TrySendAsync(request, batch.Select(entry => entry.Partition), cancellation))
                return;
            foreach (var (partition, _, delivery) in batch)
                _delivered[partition.Id] = delivery;
        }
    }

    private static (TopicIdPartition, int) KeyOf(ComparedPartition partition) => (partition.Id, partition.Report.LeaderEpoch);

    /// <summary>Returns the first error of a report that allows an election. Apache Kafka's controllers reject every report.</summary>
    private static ErrorCode ElectionError(IEnumerable<ComparedPartition> partitions, AlterPartitionResponse response)
    {
        var electable = partitions.Where(one => one.Electable is not null).Select(one => (one.Id.TopicId, one.Id.Partition)).ToHashSet();
        return response
            .Topics.SelectMany(topic => topic.Partitions.Where(result => electable.Contains((topic.TopicId, result.PartitionIndex))))
            .Select(result => result.ErrorCode)
            .FirstOrDefault(code => code is not (ErrorCode.None or ErrorCode.NewLeaderElected), ErrorCode.None);
    }

    private AlterPartitionRequest.PartitionData Describe(ComparedPartition partition)
    {
        var facts = partition.Facts;
        if (
            partition.Electable is { End: { } end } nominee
            && nominee.BrokerId != localId
            && facts.Registration.UnverifiedLeader == localId
            && facts[localId].End is { } local
        )
            ReplicaDirectoriesLogMessages.OtherReplicaNominated(logger, partition.TopicPartition, local.Offset, nominee.BrokerId, end.Offset);
        return new()
        {
            PartitionIndex = partition.Id.Partition,
            LeaderEpoch = facts.Registration.LeaderEpoch,
            PartitionEpoch = facts.Registration.PartitionEpoch,
            UnknownTaggedFields = [partition.Report.ToTaggedField()],
        };
    }

    private void TrackWaits(List<ComparedPartition> partitions)
    {
        var now = time.GetTimestamp();
        // A wait continues while the partition has no nominee, so that the restart of another replica does not prolong it.
        _waitingSince = partitions
            .Where(partition => partition.Facts.Nominee is not null || _waitingSince.ContainsKey(KeyOf(partition)))
            .Select(KeyOf)
            .ToDictionary(key => key, key => _waitingSince.GetValueOrDefault(key, now));
        var waiting = partitions.FindAll(partition => partition.Facts.Nominee is not null && partition.Facts.Awaited.Any());
        if (waiting is not [var first, ..] || time.GetElapsedTime(Math.Max(_warnedAt, _waitingSince[KeyOf(first)])) < WarningInterval)
            return;
        _warnedAt = now;
        var brokers = string.Join(',', waiting.SelectMany(partition => partition.Facts.Awaited, (_, replica) => replica.BrokerId).Distinct().Order());
        ReplicaDirectoriesLogMessages.AwaitingReplicas(logger, waiting.Count, first.TopicPartition, brokers, (long)replicaTimeout.TotalMilliseconds);
    }

    /// <summary>Returns whether the controller has handled the request. The next metadata shows the result.</summary>
    private async Task<bool> TrySendAsync(AlterPartitionRequest request, IEnumerable<ComparedPartition> partitions, CancellationToken cancellation)
    {
        var isHandled = false;
        string? failure;
        try
        {
            var response = await controller.SendAsync(request, cancellation, RequestTimeout);
            isHandled = response.ErrorCode == ErrorCode.None;
            var error = isHandled ? ElectionError(partitions, response) : response.ErrorCode;
            failure = error == ErrorCode.None ? null : error.ToString();
        }
        catch (KafkaException e)
        {
            failure = e.Message;
        }
        _failures = failure is null ? 0 : _failures + 1;
        if (_failures == FailuresBeforeWarning)
            ReplicaDirectoriesLogMessages.ReportFailed(logger, failure!);
        return isHandled;
    }

    /// <summary>Identifies a report and its recipient.</summary>
    private sealed record Delivery(int ControllerEpoch, long BrokerEpoch, int PartitionEpoch, string Content);
}
