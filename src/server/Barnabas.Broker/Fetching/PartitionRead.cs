using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Fetching;

/// <summary>The result of reading one partition. A caller that discards it must dispose <see cref="Owner"/>.</summary>
internal readonly struct PartitionRead
{
    public PartitionRead(ErrorCode error)
    {
        Error = error;
        HighWatermark = LastStableOffset = LogStartOffset = -1;
    }

    public ErrorCode Error { get; init; }

    public long HighWatermark { get; init; }

    public long LastStableOffset { get; init; }

    public long LogStartOffset { get; init; }

    /// <summary>The readable end offset at the time of the read. Used to detect new records.</summary>
    public long ReadableEndOffset { get; init; }

    public ReadOnlyMemory<byte> Records { get; init; }

    /// <summary>
    /// The bytes that count towards the fetch's minimum response size. This is the size of the records read, or the read's size limit if more records
    /// remain in the log. A client that lags by more than the active segment therefore never waits.
    /// </summary>
    public int AvailableBytes { get; init; }

    public IReadOnlyList<FetchResponse.AbortedTransaction>? AbortedTransactions { get; init; }

    public FetchResponse.EpochEndOffset? DivergingEpoch { get; init; }

    public (int Id, int Epoch)? CurrentLeader { get; init; }

    /// <summary>The preferred read replica, or null to keep reading from this broker.</summary>
    public int? PreferredReplica { get; init; }

    /// <summary>If the records are being read from remote storage, a task after which the fetch should read again.</summary>
    public Task? Pending { get; init; }

    public IDisposable? Owner { get; init; }
}
