using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>The share session with one broker: its partitions and unsent acknowledgements. Guarded by the fetcher's lock.</summary>
internal sealed class ShareSession(Node node)
{
    public const int FinalEpoch = -1;

    private readonly HashSet<SharedPartition> _partitions = [];

    public Node Node { get; set; } = node;

    /// <summary>The acknowledgements for the next request.</summary>
    public Acknowledgements Pending { get; private set; } = new();

    /// <summary>The acknowledgements in the in-flight request.</summary>
    public Acknowledgements Sent { get; private set; } = new();

    /// <summary>The task that sends the session's requests, or null if none is in flight.</summary>
    public Task? Requests { get; set; }

    /// <summary>Whether <see cref="Pending"/> is sent without waiting for the next fetch.</summary>
    public bool NeedsFlush { get; set; }

    public bool NeedsRenewal { get; set; }

    public bool IsFetching { get; set; }

    /// <summary>Whether the last fetch acquired no records.</summary>
    public bool IsIdle { get; set; }

    public TimeSpan FetchStart { get; set; }

    /// <summary>The end of the backoff after a failed fetch.</summary>
    public TimeSpan NotBefore { get; set; }

    /// <summary>The end of the backoff after a failed renewal.</summary>
    public TimeSpan NextRenewal { get; set; }

    public int Failures { get; set; }

    /// <summary>The group's lock duration; Kafka's default until a response reports it.</summary>
    public TimeSpan LockDuration { get; private set; } = TimeSpan.FromSeconds(30);

    public bool SupportsRenewal { get; set; }

    /// <summary>Whether the last renewal was rejected, usually because of <c>share.renew.acknowledge.enable=false</c>.</summary>
    public bool IsRenewalRejected { get; set; }

    public bool CanRenew => SupportsRenewal && !IsRenewalRejected;

    /// <summary>The number of times that the session was lost.</summary>
    public int Generation { get; private set; }

    public int Epoch { get; private set; }

    public bool HasPartitions => _partitions.Count > 0;

    /// <summary>Finds the session partition that a response refers to.</summary>
    public SharedPartition? Find(Uuid topicId, int index)
    {
        foreach (var partition in _partitions)
        {
            if (partition.TopicId == topicId && partition.Partition.Partition == index)
                return partition;
        }

        return Sent
            .Partitions.Where(one => one.TopicId == topicId && one.Partition.Partition == index)
            .Select(static one => (SharedPartition?)one)
            .FirstOrDefault();
    }

    public void SetLockDuration(int reportedMs)
    {
        if (reportedMs > 0)
            LockDuration = TimeSpan.FromMilliseconds(reportedMs);
    }

    /// <summary>Builds a fetch that carries the pending acknowledgements. A limit overrides the options' record count and acquire mode.</summary>
    public ShareFetchRequest Fetch(ConsumerOptions options, string member, IReadOnlyCollection<SharedPartition> targets, int? limit, TimeSpan maxWait)
    {
        Sent = TakePending();
        var request = new ShareFetchRequest
        {
            GroupId = options.GroupId,
            MemberId = member,
            ShareSessionEpoch = Epoch,
            MaxWaitMs = (int)maxWait.TotalMilliseconds,
            MinBytes = options.FetchMinBytes,
            MaxRecords = limit ?? options.MaxPollRecords,
            BatchSize = limit ?? options.MaxPollRecords,
            ShareAcquireMode = (sbyte)(limit is null ? options.ShareAcquireMode : ShareAcquireMode.RecordLimit),
        };
        foreach (var partition in targets.Where(target => !_partitions.Contains(target)).Concat(Sent.Partitions).Distinct())
        {
            var topic = request.Topics.Find(one => one.TopicId == partition.TopicId);
            if (topic is null)
                request.Topics.Add(topic = new ShareFetchRequest.FetchTopic { TopicId = partition.TopicId });
            topic.Partitions.Add(
                new ShareFetchRequest.FetchPartition
                {
                    PartitionIndex = partition.Partition.Partition,
                    AcknowledgementBatches =
                    [
                        .. Sent.Batches(partition)
                            .Select(static batch => new ShareFetchRequest.AcknowledgementBatch
                            {
                                FirstOffset = batch.First,
                                LastOffset = batch.Last,
                                AcknowledgeTypes = batch.Types,
                            }),
                    ],
                }
            );
        }

        foreach (var partition in _partitions.Union(Sent.Partitions).Except(targets))
        {
            var topic = request.ForgottenTopicsData.Find(one => one.TopicId == partition.TopicId);
            if (topic is null)
                request.ForgottenTopicsData.Add(topic = new ShareFetchRequest.ForgottenTopic { TopicId = partition.TopicId });
            topic.Partitions.Add(partition.Partition.Partition);
        }

        _partitions.Clear();
        _partitions.UnionWith(targets);
        return request;
    }

    public Acknowledgements TakePending()
    {
        var taken = Pending;
        (Pending, NeedsFlush) = (new Acknowledgements(), false);
        return taken;
    }

    public ShareAcknowledgeRequest Acknowledge(ConsumerOptions options, string member, Acknowledgements acknowledgements, bool isLast)
    {
        Sent = acknowledgements;
        var request = new ShareAcknowledgeRequest
        {
            GroupId = options.GroupId,
            MemberId = member,
            ShareSessionEpoch = isLast ? FinalEpoch : Epoch,
            IsRenewAck = acknowledgements.HasRenewals,
        };
        foreach (var partition in acknowledgements.Partitions)
        {
            var topic = request.Topics.Find(one => one.TopicId == partition.TopicId);
            if (topic is null)
                request.Topics.Add(topic = new ShareAcknowledgeRequest.AcknowledgeTopic { TopicId = partition.TopicId });
            topic.Partitions.Add(
                new ShareAcknowledgeRequest.AcknowledgePartition
                {
                    PartitionIndex = partition.Partition.Partition,
                    AcknowledgementBatches =
                    [
                        .. acknowledgements
                            .Batches(partition)
                            .Select(static batch => new ShareAcknowledgeRequest.AcknowledgementBatch
                            {
                                FirstOffset = batch.First,
                                LastOffset = batch.Last,
                                AcknowledgeTypes = batch.Types,
                            }),
                    ],
                }
            );
        }

        return request;
    }

    /// <summary>Advances the session epoch after a successful request.</summary>
    public void Succeeded()
    {
        Sent = new Acknowledgements();
        Failures = 0;
        Epoch = SessionEpoch.Next(Epoch);
    }

    /// <summary>Discards a session that the broker may have lost.</summary>
    public void Reset()
    {
        Sent = new Acknowledgements();
        Epoch = 0;
        Generation++;
        _partitions.Clear();
    }
}
