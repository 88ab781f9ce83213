namespace Barnabas.Coordination.Runtime;

/// <summary>The lifecycle state of a shard.</summary>
internal enum CoordinatorContextState
{
    /// <summary>The log is being replayed; requests get COORDINATOR_LOAD_IN_PROGRESS.</summary>
    Loading,

    /// <summary>The shard is serving requests.</summary>
    Active,

    /// <summary>The log failed to load; requests get NOT_COORDINATOR until a retry succeeds.</summary>
    Failed,

    /// <summary>The shard was unloaded; requests get NOT_COORDINATOR.</summary>
    Closed,
}
