using System.Globalization;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Formation;
using Barnabas.Client.Stores;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Keeps the internal topics replicated as a cluster grows: adds replicas if <see cref="InternalTopicPolicy"/> is automatic, and warns otherwise. Only the
/// broker with the lowest id adds replicas. It does so only after a broker has joined, to avoid undoing a reassignment that drains a broker. Runs one loop.
/// </summary>
internal sealed class InternalTopicReplication(BrokerConfig config, ControllerChannel controller, TimeProvider time, ILogger logger)
    : IMetadataPublisher,
        IAsyncDisposable
{
    private const sbyte TopicResource = 2;
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(10);

    private readonly Signal _changed = new(time);
    private readonly CancellationTokenSource _stopping = new();

    // The brokers that each topic was last found to be fully replicated for.
    private readonly Dictionary<string, HashSet<int>> _settled = [];
    private readonly HashSet<string> _warned = [];
    private volatile MetadataImage _image = MetadataImage.Empty;
    private Task _running = Task.CompletedTask;

    public void Start() => _running = BackgroundLoop.RunAsync("internal topic replication", RunAsync, time, logger, _stopping.Token);

    public void OnMetadataUpdate(MetadataDelta delta, MetadataImage image)
    {
        var isFirst = _image == MetadataImage.Empty;
        _image = image;
        if (image.Cluster.Brokers.Count > 1 && (isFirst || delta.Cluster is not null || delta.Topics is not null))
            _changed.Set();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        var timeout = Timeout.InfiniteTimeSpan;
        while (true)
        {
            await _changed.WaitAsync(timeout, _stopping.Token);
            await Task.Delay(SettleTime, time, _stopping.Token);
            timeout = Timeout.InfiniteTimeSpan;
            foreach (var policy in InternalTopicPolicy.All)
            {
                try
                {
                    await CheckAsync(policy, _image);
                }
                catch (KafkaException error)
                {
                    FormationLogMessages.ReplicationNotRaised(logger, policy.Topic, error.Message);
                    timeout = RetryBackoff;
                }
            }
        }
    }

    private async Task CheckAsync(InternalTopicPolicy policy, MetadataImage image)
    {
        if (image.Topics.Find(policy.Topic) is not { } topic)
            return;
        var usable = InternalTopicPolicy.UsableBrokers(image);
        var ids = usable.Select(broker => broker.Id).ToHashSet();
        if (config.IsSet(policy.FactorKey) || (_settled.TryGetValue(policy.Topic, out var known) && ids.IsSubsetOf(known)))
        {
            WarnIfNotReplicated(policy, topic, usable.Count);
            return;
        }
        var factor = policy.ReplicationFactor(config, usable.Count);
        var lacking = topic.Partitions.Where(partition => !partition.Value.IsReassigning && partition.Value.Replicas.Length < factor).ToList();
        var isActing = usable is [{ Id: var lowest }, ..] && lowest == config.NodeId;
        if (lacking.Count > 0)
        {
            if (isActing)
                await AddReplicasAsync(
                    policy.Topic,
                    lacking.ConvertAll(partition => new AlterPartitionReassignmentsRequest.ReassignablePartition
                    {
                        PartitionIndex = partition.Key,
                        Replicas = ReplicaLists.Extend(partition.Key, partition.Value.Replicas, factor, usable.Select(broker => broker.Id), id =>
                            image.Cluster.Broker(id)?.Rack
                        ),
                    })
                );
        }
        else if (!topic.Partitions.Any(partition => partition.Value.IsReassigning))
        {
            if (isActing && FindRaisedMinIsr(policy, factor, image) is { } minIsr)
                await SetMinIsrAsync(policy.Topic, minIsr);
            _settled[policy.Topic] = ids;
        }
    }

    private void WarnIfNotReplicated(InternalTopicPolicy policy, TopicImage topic, int brokers)
    {
        var single = topic.Partitions.Count(partition => partition.Value.Replicas.Length == 1);
        if (single == 0)
            _warned.Remove(policy.Topic);
        else if (brokers > 1 && _warned.Add(policy.Topic))
            FormationLogMessages.InternalTopicNotReplicated(logger, single, policy.Topic, brokers, policy.FactorKey);
    }

    private async Task AddReplicasAsync(string topic, List<AlterPartitionReassignmentsRequest.ReassignablePartition> partitions)
    {
        FormationLogMessages.AddingReplicas(logger, partitions.Count, topic);
        var response = await controller.SendAsync(
            new AlterPartitionReassignmentsRequest { Topics = [new() { Name = topic, Partitions = partitions }] },
            _stopping.Token
        );
        ThrowIfFailed(response.ErrorCode, response.ErrorMessage);
        foreach (var partition in response.Responses.SelectMany(result => result.Partitions))
            ThrowIfFailed(partition.ErrorCode, partition.ErrorMessage);
    }

    /// <summary>Returns the min.insync.replicas of a new topic with this replication factor, or null if the topic keeps its value.</summary>
    private string? FindRaisedMinIsr(InternalTopicPolicy policy, int factor, MetadataImage image)
    {
        var current = image.Configs.ConfigsOf(ConfigResource.ForTopic(policy.Topic)).GetValueOrDefault(DefaultMinIsr.Key);
        return policy.HasMinIsr && current == "1" && !config.IsSet(policy.MinIsrKey) && policy.MinIsr(config, factor) is > 1 and var minIsr
            ? minIsr.ToString(CultureInfo.InvariantCulture)
            : null;
    }

    private async Task SetMinIsrAsync(string topic, string minIsr)
    {
        var request = new IncrementalAlterConfigsRequest();
        request.Resources.Add(
            new()
            {
                ResourceType = TopicResource,
                ResourceName = topic,
                Configs = [new() { Name = DefaultMinIsr.Key, Value = minIsr }],
            }
        );
        foreach (var result in (await controller.SendAsync(request, _stopping.Token)).Responses)
            ThrowIfFailed(result.ErrorCode, result.ErrorMessage);
    }

    private static void ThrowIfFailed(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None)
            throw new KafkaException(error, message ?? ErrorCodes.Message(error));
    }
}
