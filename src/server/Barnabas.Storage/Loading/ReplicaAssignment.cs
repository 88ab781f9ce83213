using Barnabas.Protocol;

namespace Barnabas.Storage.Loading;

/// <summary>The other copies of a log, which decide how recovery treats corruption.</summary>
internal enum Redundancy
{
    /// <summary>This is the only replica.</summary>
    None,

    /// <summary>There are other replicas, but this one may become leader, and they would then truncate whatever it has lost.</summary>
    Followers,

    /// <summary>Another replica has all committed records, and this one cannot become leader before it has fetched them.</summary>
    InSyncReplica,
}

/// <summary>The metadata of a partition that is assigned to this broker.</summary>
internal readonly record struct ReplicaAssignment(Uuid TopicId, Redundancy Redundancy, Uuid DirectoryId = default);
