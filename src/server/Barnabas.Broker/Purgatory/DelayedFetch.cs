using Barnabas.Broker.Replication;
using Barnabas.Protocol.Threading;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Purgatory;

/// <summary>
/// A fetch that waits for data without blocking a thread. It completes once: when enough bytes are appended, the wait times out, the leader changes or the
/// connection closes.
/// </summary>
internal sealed class DelayedFetch : IThreadPoolWorkItem, IDisposable
{
    /// <summary>A sentinel for the number of appended bytes. It ends the wait even if the fetch's minimum size has not been reached.</summary>
    public const int Interrupt = int.MaxValue;

    // For larger appends, it is worth reading and sending the records on another thread.
    private const int MaxSameThreadAppendBytes = 64 * 1024;

    private readonly TaskCompletionSource _completion = new();
    private readonly List<Partition> _watched = [];
    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly TimeSpan _maxWait;
    private readonly ITimer _timer;
    private readonly CancellationTokenRegistration _closed;
    private long _missingBytes;
    private volatile bool _mustRespond;

    /// <param name="missingBytes">The number of additional bytes needed to reach the fetch's minimum.</param>
    /// <param name="maxWait">The maximum wait time.</param>
    /// <param name="time">The clock.</param>
    /// <param name="connectionClosed">Cancelled with the connection.</param>
    /// <param name="isReplica">Whether the fetch is from a follower, which also reads uncommitted records.</param>
    public DelayedFetch(int missingBytes, TimeSpan maxWait, TimeProvider time, CancellationToken connectionClosed, bool isReplica = false)
    {
        IsReplica = isReplica;
        _missingBytes = Math.Max(1, missingBytes);
        _time = time;
        _startedAt = time.GetTimestamp();
        _maxWait = maxWait;
        // The callback uses the timer, so it starts only after the assignment.
        _timer = time.CreateTimer(static f => ((DelayedFetch)f!).Expire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(maxWait, Timeout.InfiniteTimeSpan);
        _closed = connectionClosed.UnsafeRegister(static f => ((DelayedFetch)f!)._completion.TrySetCanceled(), this);
    }

    public bool IsReplica { get; }

    /// <summary>
    /// Whether the wait timed out or was interrupted. If false, the wait ended because enough bytes were estimated to be available, and the caller must
    /// confirm the estimate by reading the partitions.
    /// </summary>
    public bool MustRespond => _mustRespond;

    /// <summary>Whether the wait has not ended yet.</summary>
    public bool IsWaiting => !_completion.Task.IsCompleted;

    /// <summary>Completes when the wait ends. Cancelled if the connection closes.</summary>
    public Task Completion => _completion.Task;

    /// <summary>
    /// Watches a partition. Earlier changes do not trigger a wakeup, so the caller must then check whether the partition has changed since it was read.
    /// </summary>
    public void Watch(Partition partition)
    {
        _watched.Add(partition);
        partition.Watch(this);
    }

    /// <summary>Completes the wait when a read from remote storage ends.</summary>
    public async Task CompleteAfterAsync(Task read)
    {
        await read;
        Complete();
    }

    /// <summary>Completes the wait immediately, so that the fetch reads again.</summary>
    public void Complete() => _completion.TrySetResult();

    /// <summary>Called when a partition has new data. The continuation never runs inline, because the caller may hold locks.</summary>
    public void OnAppended(int bytes)
    {
        if (bytes == Interrupt)
            _mustRespond = true;
        var missing = Interlocked.Add(ref _missingBytes, -(long)bytes);
        // Only the append that reaches the minimum schedules completion.
        if (missing > 0 || missing + bytes <= 0)
            return;
        if (bytes <= MaxSameThreadAppendBytes)
            AfterResponse.Run(this);
        else
            OneThread.Queue(this);
    }

    void IThreadPoolWorkItem.Execute() => _completion.TrySetResult();

    public void Dispose()
    {
        _timer.Dispose();
        _closed.Dispose();
        foreach (var partition in _watched)
            partition.Unwatch(this);
    }

    private void Expire()
    {
        // Timers use a coarse clock and can fire a few milliseconds early. Apache Kafka always waits for the full time.
        var remaining = _maxWait - _time.GetElapsedTime(_startedAt);
        if (remaining > TimeSpan.Zero)
        {
            _timer.Change(TimeSpan.FromMilliseconds(Math.Ceiling(remaining.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
            return;
        }
        _mustRespond = true;
        _completion.TrySetResult();
    }
}
