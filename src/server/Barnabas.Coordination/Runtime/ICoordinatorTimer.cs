namespace Barnabas.Coordination.Runtime;

/// <summary>Schedules a shard's delayed operations by key. Scheduling an existing key replaces its operation.</summary>
public interface ICoordinatorTimer
{
    /// <summary>
    /// Runs <paramref name="operation"/> on the shard once <paramref name="delayMs"/> milliseconds have passed; its records are written like a request's.
    /// </summary>
    void Schedule(string key, long delayMs, Func<CoordinatorResult> operation);

    /// <summary>Cancels the operation scheduled for <paramref name="key"/>, if any.</summary>
    void Cancel(string key);

    /// <summary>Whether an operation is scheduled for <paramref name="key"/>.</summary>
    bool IsScheduled(string key);
}
