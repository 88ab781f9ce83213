using Barnabas.Protocol;

namespace Barnabas.Storage.Loading;

/// <summary>The other copies of a log, which decide how recovery treats corruption.</summary>
internal enum Redundancy
{
    /// <summary>This is the only replica.</summary>
    None,

    /// <summary>
    /// Other replicas exist, but this replica may become the leader. The followers would then truncate any records that this replica has lost.
    /// </summary>
    Followers,

    /// <summary>Another replica has all committed records, and this replica cannot become the leader until it has fetched those records.</summary>
    InSyncReplica,
}

/// <summary>The metadata of a partition that is assigned to this broker.</summary>
internal readonly record struct ReplicaAssignment(Uuid TopicId, Redundancy Redundancy, Uuid DirectoryId = default);
