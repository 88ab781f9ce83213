using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Replication;

/// <summary>The partitions that have a pending ISR change. Leaders add them on any thread; only <see cref="AlterPartitionManager"/> removes them.</summary>
internal sealed class IsrChangeQueue(TimeProvider time)
{
    private readonly ConcurrentQueue<Partition> _partitions = new();
    private readonly Signal _added = new(time);

    public bool IsEmpty => _partitions.IsEmpty;

    public void Add(Partition partition)
    {
        _partitions.Enqueue(partition);
        _added.Set();
    }

    /// <summary>Queues a partition whose change failed, without ending the backoff in <see cref="WaitAsync"/>.</summary>
    public void Requeue(Partition partition) => _partitions.Enqueue(partition);

    public bool TryDequeue([MaybeNullWhen(false)] out Partition partition) => _partitions.TryDequeue(out partition);

    /// <summary>Waits for <see cref="Add"/>, the timeout or cancellation. Does not throw.</summary>
    public ValueTask WaitAsync(TimeSpan timeout, CancellationToken stopping) => _added.PauseAsync(timeout, stopping);
}
