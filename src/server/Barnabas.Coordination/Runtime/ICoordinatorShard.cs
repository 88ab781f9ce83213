namespace Barnabas.Coordination.Runtime;

/// <summary>
/// The state machine of one partition of a coordinator's topic. The runtime calls it from one thread at a time;
/// it does no I/O and reads time only from its <see cref="CoordinatorShardContext"/>.
/// </summary>
public interface ICoordinatorShard
{
    /// <summary>Applies one record during loading or writing. All changes must be tracked in the context's rollback log.</summary>
    /// <param name="offset">The record's offset.</param>
    /// <param name="producerId">The producer id of a transactional record, or -1.</param>
    /// <param name="record">The record.</param>
    void Replay(long offset, long producerId, CoordinatorRecord record);

    /// <summary>Applies a transaction marker.</summary>
    /// <param name="producerId">The producer whose transaction ended.</param>
    /// <param name="committed">True for commit, false for abort.</param>
    void ReplayEndTransactionMarker(long producerId, bool committed);

    /// <summary>Called after the log is replayed and before the first request. Start timers here.</summary>
    void OnLoaded();

    /// <summary>Called when leadership moves or the node shuts down. Complete all pending requests here; no more will arrive.</summary>
    void OnUnloaded();
}
