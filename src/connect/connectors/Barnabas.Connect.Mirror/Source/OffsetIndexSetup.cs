using Barnabas.Client.Admin;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>
/// Prepares the offset index of a source task: creates the topic, and supplies the journal with the remote topics' IDs. If the topic is unusable, the task
/// replicates without it, unless its flow needs an <see cref="ExclusiveTarget"/>.
/// </summary>
internal sealed class OffsetIndexSetup(FlowSession session, IReadOnlyList<ReplicatedPartition> partitions, MirrorJournal journal)
{
    private const string Action = "prepare the offset index";
    private const int MaxAttempts = 50;
    private const short DefaultReplicas = 3;

    private static readonly Dictionary<string, string?> TopicConfigs = new()
    {
        ["cleanup.policy"] = "compact,delete",
        ["retention.ms"] = "7776000000",
        ["retention.bytes"] = "-1",
        ["segment.bytes"] = "16777216",
        ["segment.ms"] = "86400000",
    };

    private readonly FlowConfig _config = session.Config;

    public async Task StartAsync(IEnumerable<ReplicatedPartition> announced, TimeSpan interval, Action<string?> waitsFor, CancellationToken cancellationToken)
    {
        if (!_config.Values.GetBoolean(MirrorKeys.IndexEnabled))
            return;
        foreach (var partition in announced)
            journal.Announce(partition.Pass);
        await session.Jobs.StartAsync(Action, interval, RefreshAsync, waitsFor, cancellationToken);
    }

    /// <summary>Looks up the topic IDs without waiting for the interval, if a remote topic may have been re-created.</summary>
    public async ValueTask RefreshAfterRegressionAsync(CancellationToken cancellationToken)
    {
        if (journal.HasRegressed)
            await session.Jobs.RunOnceAsync(Action, RefreshAsync, cancellationToken);
    }

    /// <summary>Looks up the topic IDs without waiting for the interval, because a remote topic has appeared.</summary>
    public async Task RefreshNowAsync(CancellationToken cancellationToken)
    {
        if (_config.Values.GetBoolean(MirrorKeys.IndexEnabled))
            session.Warnings.SetAll(Action, await RefreshAsync(cancellationToken));
    }

    private async Task<IReadOnlyList<string>> RefreshAsync(CancellationToken cancellationToken)
    {
        var problem = await EnsureWritableAsync(cancellationToken);
        var topics = problem is null ? await DescribeRemoteTopicsAsync(cancellationToken) : [];
        journal.SetTargetIds(topics.ToDictionary(pair => pair.Key, pair => pair.Value.TopicId), partitions.Select(partition => partition.Pass));
        return problem is null
            ? []
            : [$"{problem} Offset translation may repeat records. To replicate without the index, set {MirrorKeys.IndexEnabled}=false."];
    }

    // The broker that responds may not know a topic that the connector has just created.
    private async Task<Dictionary<string, TopicDescription>> DescribeRemoteTopicsAsync(CancellationToken cancellationToken)
    {
        HashSet<string> names = [.. partitions.Select(partition => partition.Target.Topic)];
        var topics = await session.Target.DescribeAsync(names, cancellationToken);
        for (var attempt = 0; topics.Count < names.Count && attempt < MaxAttempts; attempt++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), session.Time, cancellationToken);
            foreach (var (name, topic) in await session.Target.DescribeAsync(names.Except(topics.Keys), cancellationToken))
                topics[name] = topic;
        }

        return topics;
    }

    // A denied write would abort every transaction of an exactly-once task.
    private async Task<string?> EnsureWritableAsync(CancellationToken cancellationToken)
    {
        var (name, target) = (_config.OffsetIndexTopic, session.Target);
        var described = await DescribeAsync();
        if (described.Error?.ErrorCode == ErrorCode.UnknownTopicOrPartition)
        {
            // Exactly-once tasks write to the index in every transaction, so it must be as available as the remote topics.
            var ofTopics = _config.Values.GetShort(MirrorKeys.TopicReplicas);
            var replicas = await target.LimitToBrokersAsync(ofTopics < 0 ? ofTopics : Math.Max(ofTopics, DefaultReplicas), cancellationToken);
            var topic = new NewTopic
            {
                Name = name,
                PartitionCount = 1,
                ReplicationFactor = replicas,
                // Records whose blocks have expired would look like those of another producer.
                Configs = ExclusiveTarget.IsRequiredBy(_config) ? new Dictionary<string, string?>(TopicConfigs) { ["retention.ms"] = "-1" } : TopicConfigs,
            };
            if ((await target.CreateAsync([topic], cancellationToken)).TryGetValue(name, out var failure))
                return failure.ErrorCode == ErrorCode.RequestTimedOut ? throw failure : target.DescribeFailure(name, failure, MirrorKeys.TopicReplicas);
            described = await DescribeAsync();
        }

        // Brokers before 2.3 do not report the authorized operations.
        var isDenied = described.Error?.ErrorCode == ErrorCode.TopicAuthorizationFailed || ClusterAdmin.DeniesWrite(described.Value);
        return isDenied ? $"The connector needs the Create, Write and Read operations on topic {name} of cluster {target.Alias}." : null;

        async Task<Outcome<TopicDescription>> DescribeAsync()
        {
            var outcome = (await target.Client.DescribeTopicsAsync([name], includeAuthorizedOperations: true, cancellationToken: cancellationToken))[name];
            return outcome.Error?.ErrorCode == ErrorCode.UnsupportedVersion
                ? (await target.Client.DescribeTopicsAsync([name], cancellationToken: cancellationToken))[name]
                : outcome;
        }
    }
}
