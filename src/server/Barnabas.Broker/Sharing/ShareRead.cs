using Barnabas.Broker.Fetching;
using Barnabas.Protocol.Buffers;
using Barnabas.Storage;
using Barnabas.Storage.Indexes;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// The records that a share fetch has read from one partition. Small reads from several segments or cache chunks are joined, so that a member gets full
/// batches. The records count toward the memory limit of fetch responses until this object is disposed.
/// </summary>
internal sealed class ShareRead : IDisposable
{
    /// <summary>The limit for one partition, unless its first batch is larger. A fetch reads all of its partitions, but usually acquires few records.</summary>
    private const int MaxBytes = 1 << 20;

    // Acquisition needs the batches in memory, so they cannot be sent from the file instead.
    private const int MaxBytesWithoutMemory = 64 * 1024;

    private readonly FetchDataInfo? _data;
    private byte[]? _rented;
    private FetchMemory? _countedIn;

    private ShareRead(FetchDataInfo data)
    {
        _data = data;
        Records = data.Records;
        AbortedTransactions = data.AbortedTransactions;
    }

    private ShareRead(byte[] rented, int length, List<AbortedTransaction> aborted)
    {
        _rented = rented;
        Records = rented.AsMemory(0, length);
        AbortedTransactions = aborted;
    }

    /// <summary>Whole batches, the first of which holds the requested offset. Empty when there is nothing to read.</summary>
    public ReadOnlyMemory<byte> Records { get; }

    public IReadOnlyList<AbortedTransaction>? AbortedTransactions { get; }

    private int HeldBytes => _rented?.Length ?? Records.Length;

    public static ShareRead Of(UnifiedLog log, long offset, int maxBytes, FetchIsolation isolation)
    {
        var limit = Math.Min(maxBytes, log.IsFetchMemoryExhausted ? MaxBytesWithoutMemory : MaxBytes);
        var first = log.Read(offset, limit, isolation, minOneMessage: true);
        var read =
            first.Records.Length == 0 || first.Records.Length >= limit || first.NextOffset >= FetchReader.ReadableEndOffset(log, isolation)
                ? new ShareRead(first)
                : Join(log, first, limit, isolation);
        read._countedIn = log.FetchMemory;
        read._countedIn.Add(read.HeldBytes);
        return read;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Interlocked.Exchange(ref _countedIn, null)?.Add(-HeldBytes);
        _data?.Dispose();
        if (Interlocked.Exchange(ref _rented, null) is { } rented)
            ByteArrayPool.Instance.Return(rented);
    }

    private static ShareRead Join(UnifiedLog log, FetchDataInfo first, int limit, FetchIsolation isolation)
    {
        var joined = ByteArrayPool.Instance.Rent(limit);
        var aborted = new List<AbortedTransaction>();
        var length = 0;
        try
        {
            for (var next = first; ; )
            {
                using (next)
                {
                    if (next.Records.Length == 0 || next.Records.Length > limit - length)
                        return new ShareRead(joined, length, aborted);
                    next.Records.CopyTo(joined.AsMemory(length));
                    length += next.Records.Length;
                    aborted.AddRange((next.AbortedTransactions ?? []).Except(aborted));
                }

                if (length == limit)
                    return new ShareRead(joined, length, aborted);
                next = log.Read(next.NextOffset, limit - length, isolation, minOneMessage: false);
            }
        }
        catch
        {
            ByteArrayPool.Instance.Return(joined);
            throw;
        }
    }
}
