namespace Barnabas.Client.Consumer.Sharing;

/// <summary><c>share.acquire.mode</c> (KIP-1206). Values match the wire protocol.</summary>
public enum ShareAcquireMode
{
    /// <summary>Acquires whole batches, which may exceed <c>max.poll.records</c>.</summary>
    BatchOptimized = 0,

    /// <summary>Acquires at most <c>max.poll.records</c> records per broker.</summary>
    RecordLimit = 1,
}
