using System.Collections.ObjectModel;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Operations.Diagnostics;

internal enum SubjectKind
{
    Group,
    Topic,
    Connector,
    Cluster,
}

/// <summary>The immutable input of <see cref="Diagnoser"/>: the state of a subject at the start and at the end of an observation window.</summary>
internal sealed record DiagnosisSnapshot(SubjectKind Kind, string Name)
{
    /// <summary>The time between the samples. If it is zero, progress cannot be judged.</summary>
    public TimeSpan Window { get; init; }

    /// <summary>The time of the last sample, in Unix epoch milliseconds.</summary>
    public long NowMs { get; init; }

    public IReadOnlyList<TopicFacts> Topics { get; init; } = [];

    public IReadOnlyList<GroupHistory> Groups { get; init; } = [];

    public IReadOnlyList<OpenTransaction> Transactions { get; init; } = [];

    /// <summary>The brokers' recent rejections, or null if no broker reports them.</summary>
    public IReadOnlyList<Rejection>? Rejections { get; init; } = [];

    /// <summary>The steps with which consumers have started, as far as the brokers report them.</summary>
    public IReadOnlyList<ConsumerEvent> Consumers { get; init; } = [];

    /// <summary>The busiest clients of the subject, if it is a topic.</summary>
    public IReadOnlyList<ClientTraffic> Traffic { get; init; } = [];

    /// <summary>Whether the brokers have counted all traffic of the subject.</summary>
    public bool IsTrafficComplete { get; init; } = true;

    /// <summary>Whether no active controller responded. That is checked only if a broker is unreachable.</summary>
    public bool LacksController { get; init; }

    /// <summary>The connector at the end of the window, or null if it does not exist.</summary>
    public ConnectorState? Connector { get; init; }

    public ConnectorState? EarlierConnector { get; init; }

    public IReadOnlyList<ReadFailure> Failures { get; init; } = [];

    /// <summary>The number of groups beyond the reader's limit.</summary>
    public int OmittedGroups { get; init; }

    public long Seconds => (long)Window.TotalSeconds;

    public bool IsObserved => Window > TimeSpan.Zero;
}

/// <summary>A part of the snapshot that could not be read, such as "topic orders".</summary>
internal sealed record ReadFailure(string Part, ErrorCode Error, string Message)
{
    /// <summary>The group, if the lookup of its coordinator or a request to it has failed.</summary>
    public string? Group { get; init; }

    /// <summary>The broker, if the request was for a specific one.</summary>
    public int? Broker { get; init; }

    public bool IsBrokerUnreachable => Broker is not null && Error is ErrorCode.RequestTimedOut or ErrorCode.BrokerNotAvailable;

    /// <summary>The failure for the topics of a group that the principal may not describe. It does not reveal their names.</summary>
    public static ReadFailure OfHiddenTopics(string group) => new($"some topics of group {group}", ErrorCode.TopicAuthorizationFailed, "");
}

/// <summary>A topic. It has no partitions if it does not exist.</summary>
internal sealed record TopicFacts(string Name, IReadOnlyList<PartitionFacts> Partitions)
{
    /// <summary>The value of <c>min.insync.replicas</c>. It matters only if a replica is out of sync.</summary>
    public int MinIsr { get; init; } = 1;

    /// <summary>The operations that the reader's principal may perform, as a bit field; int.MinValue if unknown.</summary>
    public int AuthorizedOperations { get; init; } = int.MinValue;

    /// <summary>Whether <c>cleanup.policy</c> is known to include <c>compact</c>.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>A topic with a similar name. It is looked up only if this one has never had a record.</summary>
    public string? SimilarName { get; init; }

    /// <summary>Whether the topic exists and the offsets of all partitions are known.</summary>
    public bool IsComplete => Partitions.Count > 0 && Partitions.All(partition => partition is { Earlier: not null, Latest: not null });

    public bool IsUnused => Partitions.All(partition => partition.Latest is { End: 0 });

    /// <summary>The number of offsets in the log, which includes transaction markers and compacted records.</summary>
    public long Retained => Partitions.Sum(partition => partition.Latest?.End - partition.Latest?.Start ?? 0);

    /// <summary>The number of offsets that were added during the window.</summary>
    public long Produced => Partitions.Sum(partition => partition.Latest?.End - partition.Earlier?.End ?? 0);

    /// <summary>Whether the reader's principal is known to lack a permission on the topic.</summary>
    public bool Denies(AclOperation operation) => RejectionRules.Lacks(AuthorizedOperations, operation);
}

/// <summary>A partition. Its offsets are null if they could not be read.</summary>
internal sealed record PartitionFacts(TopicPartition Id, int? Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> Isr)
{
    public LogOffsets? Earlier { get; init; }

    public LogOffsets? Latest { get; init; }

    /// <summary>
    /// All records before this offset are older than <see cref="ProgressRules.MaxCommitInterval"/>. It is read only if a group did not advance.
    /// </summary>
    public long OldRecordsEnd { get; init; }

    /// <summary>
    /// For an offset at which a group has stalled, the offset of the next committed record, or null if none precedes the earlier last stable offset.
    /// An offset is missing if the log was not read.
    /// </summary>
    public IReadOnlyDictionary<long, long?> NextRecords { get; init; } = ReadOnlyDictionary<long, long?>.Empty;
}

/// <summary>The log start offset, high watermark and last stable offset.</summary>
internal sealed record LogOffsets(long Start, long End, long LastStable);

/// <summary>The samples of a group. The first precedes the partitions' earlier offsets, and the last is between those and their latest offsets.</summary>
internal sealed record GroupHistory(string Id, IReadOnlyList<GroupState> Samples)
{
    public GroupState First => Samples[0];

    public GroupState Last => Samples[^1];
}

/// <summary>A group at one time. The state is Kafka's name, and is <c>Dead</c> if the group does not exist.</summary>
internal sealed record GroupState(string State, IReadOnlyList<MemberState> Members)
{
    public IReadOnlyDictionary<TopicPartition, long> Offsets { get; init; } = ReadOnlyDictionary<TopicPartition, long>.Empty;

    /// <summary>Whether ACLs hide some topics' offsets from the reader's principal, or null if the coordinator does not report that.</summary>
    public bool? HasHiddenOffsets { get; init; }

    /// <summary>The partitions whose offsets are in an open transaction, or null if unknown. Only the first and last samples have them.</summary>
    public IReadOnlySet<TopicPartition>? PendingOffsets { get; init; }

    /// <summary>The type of a group that is not a consumer group, such as <c>share</c>. Only the members of a share group are read.</summary>
    public string? OtherType { get; init; }

    /// <summary>Null if the coordinator is not a Barnabas broker.</summary>
    public GroupActivity? Activity { get; init; }

    /// <inheritdoc cref="TopicFacts.AuthorizedOperations"/>
    public int AuthorizedOperations { get; init; } = int.MinValue;

    public Node? Coordinator { get; init; }

    public bool IsStable => State == "Stable";

    /// <summary>The topics that the members read. If no member reports any, as during a classic rebalance, the topics with committed offsets.</summary>
    public IReadOnlySet<string> Topics()
    {
        var topics = Members.SelectMany(member => member.Topics.Concat(member.Assignment.Select(partition => partition.Topic))).ToHashSet();
        return topics.Count > 0 ? topics : [.. Offsets.Keys.Select(partition => partition.Topic)];
    }
}

/// <summary>A member of a consumer group.</summary>
internal sealed record MemberState(string Id, string ClientId, string Host, IReadOnlyList<string> Topics, IReadOnlyList<TopicPartition> Assignment)
{
    /// <summary>The regular expression that the coordinator resolves for the member (KIP-848), or an empty string.</summary>
    public string Pattern { get; init; } = "";

    /// <summary>The member's epoch if it is below the epoch of the target assignment (KIP-848); otherwise null.</summary>
    public int? StaleEpoch { get; init; }

    public bool IsSinkTask => ClientId.StartsWith("connector-consumer-", StringComparison.Ordinal);

    public override string ToString() => $"'{ClientId}' at {Host.TrimStart('/')}";
}
