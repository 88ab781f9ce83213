using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Sharing;
using Barnabas.Coordination.Tests.Replay;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Memory;

/// <summary>The kinds of state that a client can create.</summary>
public enum StateKind
{
    Offsets,
    OffsetsWithMetadata,
    PendingOffsets,
    PendingMember,
    ClassicMember,
    ConsumerMember,
    RegexMember,
    ShareMember,
    StreamsMember,
    Transaction,
    SharePartitions,
}

/// <summary>Creates state in one shard of each coordinator. The three share a budget.</summary>
internal sealed class StateFactory : ITransactionEffects, IDisposable
{
    public const int PartitionCount = 20;

    private readonly TestTopics _topics = new();
    private readonly Uuid _topicId;
    private long _nextProducerId;

    public StateFactory(long limitBytes, StateFactory? stored = null)
    {
        _topicId = _topics.Create("orders", PartitionCount);
        StreamsRequests.CreateInternalTopics(_topics, PartitionCount);
        Budget = new StateBudget(limitBytes);
        var config = ShardHarness.DefaultConfig with { InitialRebalanceDelayMs = 0 };
        var sharing = new ShareCoordinatorConfig
        {
            UpdatesPerSnapshot = 500,
            ColdPartitionSnapshotIntervalMs = 300_000,
            PruneIntervalMs = 300_000,
        };
        Groups = new(stored?.Groups.Log ?? new(), new GroupRecordSerde(), context => new(Remember(context), config, () => _topics), budget: new(Budget));
        Transactions = new(
            stored?.Transactions.Log ?? new(),
            new TransactionRecordSerde(),
            context => new(context, TransactionHarness.Config, () => 2, this),
            budget: new(Budget)
        );
        Shares = new(stored?.Shares.Log ?? new(), new ShareRecordSerde(), context => new(context, sharing, () => _topics, (_, _) => { }), budget: new(Budget));

        CoordinatorShardContext Remember(CoordinatorShardContext context)
        {
            GroupTimers = (TimerQueue)context.Timer;
            return context;
        }
    }

    public StateBudget Budget { get; }

    public LoadedShard<GroupCoordinatorShard> Groups { get; }

    public TimerQueue? GroupTimers { get; private set; }

    public LoadedShard<TransactionCoordinatorShard> Transactions { get; }

    public LoadedShard<ShareCoordinatorShard> Shares { get; }

    /// <summary>Creates a group or a transactional ID, or adds to it.</summary>
    public ErrorCode Add(StateKind kind, string id, string memberId = "member")
    {
        try
        {
            return kind switch
            {
                StateKind.Offsets => Commit(id, Enumerable.Range(0, PartitionCount), "").Max(),
                StateKind.OffsetsWithMetadata => Commit(id, [0], new string('x', 1_000)).Max(),
                StateKind.PendingOffsets => CommitTransactional(id),
                StateKind.PendingMember or StateKind.ClassicMember => Join(id, isPending: kind == StateKind.PendingMember),
                StateKind.ConsumerMember or StateKind.RegexMember => JoinConsumerGroup(id, memberId, usesRegex: kind == StateKind.RegexMember),
                StateKind.ShareMember => JoinShareGroup(id, memberId),
                StateKind.StreamsMember => JoinStreamsGroup(StreamsRequests.Heartbeat(id, memberId, 0, MemberTasks.Empty, "process", "orders")),
                StateKind.Transaction => BeginTransaction(id),
                _ => InitializeSharePartitions(id),
            };
        }
        catch (KafkaException e)
        {
            return e.ErrorCode;
        }
    }

    /// <summary>Adds state until it is rejected.</summary>
    public static void Fill(Func<int, ErrorCode> add) =>
        Assert.Equal(ErrorCode.PolicyViolation, Enumerable.Range(0, 10_000).Select(add).FirstOrDefault(error => error != ErrorCode.None));

    public List<ErrorCode> Commit(string groupId, IEnumerable<int> partitions, string metadata)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = groupId,
            GenerationIdOrMemberEpoch = -1,
            Topics = [new() { Name = "orders" }],
        };
        foreach (var partition in partitions)
            request.Topics[0].Partitions.Add(new() { PartitionIndex = partition, CommittedMetadata = metadata });
        return Groups.Write(shard => shard.Offsets.Commit(9, request)).Topics[0].Partitions.ConvertAll(partition => partition.ErrorCode);
    }

    public ErrorCode JoinStreamsGroup(StreamsGroupHeartbeatRequest request) =>
        Groups.Write(shard => shard.Streams.Heartbeat(GroupClient.AtVersion(0), request)).Response.ErrorCode;

    public void Dispose()
    {
        GroupTimers = null;
        Groups.Dispose();
        Transactions.Dispose();
        Shares.Dispose();
    }

    void ITransactionEffects.SendMarkers(TopicPartition shard, PreparedTransaction transaction) => Assert.Fail("No transaction ends.");

    void ITransactionEffects.AbortWithNewProducerId(TopicPartition shard, string transactionalId) => Assert.Fail("No transaction times out.");

    void ITransactionEffects.CancelMarkers(TopicPartition shard)
    {
        // No markers are pending.
    }

    private ErrorCode CommitTransactional(string groupId)
    {
        var request = new TxnOffsetCommitRequest
        {
            GroupId = groupId,
            GenerationId = -1,
            Topics = [new() { Name = "orders", Partitions = [new()] }],
        };
        return Groups.WriteTransactional(_nextProducerId++, shard => shard.Offsets.CommitTransactional(3, request)).Topics[0].Partitions[0].ErrorCode;
    }

    private ErrorCode Join(string groupId, bool isPending)
    {
        var request = new JoinGroupRequest
        {
            GroupId = groupId,
            SessionTimeoutMs = 45_000,
            RebalanceTimeoutMs = 60_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range", Metadata = GroupClient.Subscription("orders") }],
        };
        var joined = new ParkedReply<JoinGroupResponse>();
        Groups.Write(shard => shard.Join(GroupClient.AtVersion(isPending ? (short)9 : (short)3), request, joined).Answering(true));
        Groups.Advance(0);
        // A further member waits for the others to rejoin.
        if (isPending || !joined.IsCompleted)
            return ErrorCode.None;

        var (member, synced) = (joined.Task.Result(), new ParkedReply<SyncGroupResponse>());
        var sync = new SyncGroupRequest
        {
            GroupId = groupId,
            MemberId = member.MemberId,
            GenerationId = member.GenerationId,
        };
        sync.Assignments.Add(new() { MemberId = member.MemberId, Assignment = new byte[100] });
        Groups.Write(shard => shard.Sync(sync, synced).Answering(true));
        return synced.Task.Result().ErrorCode;
    }

    private ErrorCode JoinConsumerGroup(string groupId, string memberId, bool usesRegex)
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = groupId,
            MemberId = memberId,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = usesRegex ? [] : ["orders"],
            SubscribedTopicRegex = usesRegex ? "o" : null,
            TopicPartitions = [],
        };
        return Groups.Write(shard => shard.Consumer.Heartbeat(GroupClient.AtVersion(1), request)).ErrorCode;
    }

    private ErrorCode JoinShareGroup(string groupId, string memberId)
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = groupId,
            MemberId = memberId,
            SubscribedTopicNames = ["orders"],
        };
        if (Groups.Write(shard => shard.Share.Heartbeat(GroupClient.AtVersion(1), request)).Initialize is null)
            return ErrorCode.None;
        var partitions = new Dictionary<Uuid, IReadOnlyList<int>> { [_topicId] = [.. Enumerable.Range(0, PartitionCount)] };
        Groups.Write(shard => shard.Share.OnStateInitialized(groupId, partitions));
        return JoinShareGroup(groupId, memberId);
    }

    private ErrorCode BeginTransaction(string transactionalId)
    {
        var producer = Transactions.Write(shard => shard.InitProducerId(new(transactionalId, 60_000, false, null), _nextProducerId++))!.Value;
        List<TopicPartition> partitions = [.. Enumerable.Range(0, 4).Select(index => new TopicPartition(new string('t', 10), index))];
        return Transactions.Write(shard => shard.AddPartitions(transactionalId, TransactionHarness.Of(producer), partitions, 2));
    }

    private ErrorCode InitializeSharePartitions(string groupId) =>
        Enumerable
            .Range(0, 4)
            .Max(partition => Shares.Write(shard => shard.Initialize(new(groupId, _topicId, partition), new() { Partition = partition })).ErrorCode);
}
