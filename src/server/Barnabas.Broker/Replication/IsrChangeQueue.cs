using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Replication;

/// <summary>
/// The work for <see cref="AlterPartitionManager"/>, which leaders add on any thread: the partitions that have a pending ISR change, and the request to
/// <see cref="Partition.Resync"/> all partitions after an exception.
/// </summary>
internal sealed class IsrChangeQueue(TimeProvider time)
{
    private readonly ConcurrentQueue<Partition> _partitions = new();
    private readonly Signal _added = new(time);
    private Exception? _interruption;

    public bool IsEmpty => _partitions.IsEmpty;

    /// <summary>Does not throw, because the partition proposes no other change while this one is pending.</summary>
    public void Add(Partition partition)
    {
        try
        {
            FailurePoint.Reach("replica.isr.propose");
            _partitions.Enqueue(partition);
            _added.Set();
        }
        catch (OutOfMemoryException e)
        {
            RequestResync(e);
        }
    }

    /// <summary>Reports an exception that has interrupted the steps after a state change. Does not allocate.</summary>
    public void RequestResync(Exception cause)
    {
        Volatile.Write(ref _interruption, cause);
        _added.Set();
    }

    /// <summary>Returns and clears the latest exception that requires a resync.</summary>
    public Exception? TakeInterruption() => Interlocked.Exchange(ref _interruption, null);

    /// <summary>Queues a partition whose change failed, without ending the backoff in <see cref="WaitAsync"/>.</summary>
    public void Requeue(Partition partition) => _partitions.Enqueue(partition);

    public bool TryDequeue([MaybeNullWhen(false)] out Partition partition) => _partitions.TryDequeue(out partition);

    /// <summary>Waits for <see cref="Add"/>, the timeout or cancellation. Does not throw.</summary>
    public ValueTask WaitAsync(TimeSpan timeout, CancellationToken stopping) => _added.PauseAsync(timeout, stopping);
}
