using Barnabas.Broker.Purgatory;

namespace Barnabas.Broker.Sharing;

/// <summary>Waits for appended or released records on behalf of one share fetch. The constructor starts watching, so that no wakeup is lost.</summary>
internal sealed class ShareWait : IDisposable
{
    private readonly List<SharePartition> _partitions;
    private readonly DelayedFetch _delayed;

    public ShareWait(List<SharePartition> partitions, TimeSpan maxWait, TimeProvider time, CancellationToken connectionClosed)
    {
        _partitions = partitions;
        _delayed = new DelayedFetch(1, maxWait, time, connectionClosed);
        foreach (var partition in partitions)
        {
            partition.Partition.Watch(_delayed);
            partition.Watch(_delayed);
        }
    }

    /// <summary>Completes when the wait ends. Cancelled if the connection closes.</summary>
    public Task Completion => _delayed.Completion;

    public void Dispose()
    {
        foreach (var partition in _partitions)
        {
            partition.Partition.Unwatch(_delayed);
            partition.Unwatch(_delayed);
        }

        _delayed.Dispose();
    }
}
