using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>The share session with one broker: its partitions and unsent acknowledgements.</summary>
internal sealed class ShareSession(Node node)
{
    private const int FinalEpoch = -1;
    private readonly HashSet<SharedPartition> _partitions = [];

    public Node Node { get; set; } = node;

    /// <summary>The acknowledgements for the next request.</summary>
    public Acknowledgements Pending { get; private set; } = new();

    /// <summary>The acknowledgements in the in-flight request.</summary>
    public Acknowledgements Sent { get; private set; } = new();

    public Task<ShareFetchResponse>? InFlight { get; set; }

    /// <summary>Background commits. Each is sent, without a poll, when all earlier requests have completed.</summary>
    public Queue<ShareCommit> Commits { get; } = new();

    /// <summary>Completes when all outstanding requests have completed.</summary>
    public Task LastRequest => Commits.Count > 0 ? Commits.Last().Response : InFlight ?? Task.CompletedTask;

    public long NotBeforeTimestamp { get; set; }

    public int Failures { get; set; }

    /// <summary>When the last fetch response arrived.</summary>
    public long FetchedTimestamp { get; set; }

    public bool SupportsRenewal { get; set; }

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

    public ShareFetchRequest Fetch(ConsumerOptions options, string member, IReadOnlyCollection<SharedPartition> targets)
    {
        Sent = TakePending();
        var request = new ShareFetchRequest
        {
            GroupId = options.GroupId,
            MemberId = member,
            ShareSessionEpoch = Epoch,
            MaxWaitMs = (int)options.FetchMaxWait.TotalMilliseconds,
            MinBytes = options.FetchMinBytes,
            MaxBytes = options.FetchMaxBytes,
            MaxRecords = options.MaxPollRecords,
            BatchSize = options.MaxPollRecords,
            ShareAcquireMode = (sbyte)options.ShareAcquireMode,
            IsRenewAck = Sent.HasRenewals,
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

    public ShareAcknowledgeRequest Acknowledge(ConsumerOptions options, string member, bool isLast)
    {
        Sent = TakePending();
        return Request(options, member, isLast ? FinalEpoch : Epoch, Sent);
    }

    /// <summary>Moves the pending acknowledgements into a request, to be sent after all outstanding requests complete.</summary>
    public (Acknowledgements Taken, ShareAcknowledgeRequest Request) Commit(ConsumerOptions options, string member)
    {
        var taken = TakePending();
        var epoch = InFlight is null ? Epoch : SessionEpoch.Next(Epoch);
        for (var i = 0; i < Commits.Count; i++)
            epoch = SessionEpoch.Next(epoch);
        return (taken, Request(options, member, epoch, taken));
    }

    public Acknowledgements TakePending()
    {
        var taken = Pending;
        Pending = new Acknowledgements();
        return taken;
    }

    private static ShareAcknowledgeRequest Request(ConsumerOptions options, string member, int epoch, Acknowledgements acknowledgements)
    {
        var request = new ShareAcknowledgeRequest
        {
            GroupId = options.GroupId,
            MemberId = member,
            ShareSessionEpoch = epoch,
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

    /// <summary>Discards a session that the broker may have lost. The pending acknowledgements remain, so that their failure is reported.</summary>
    public void Reset()
    {
        Sent = new Acknowledgements();
        Epoch = 0;
        _partitions.Clear();
    }
}
