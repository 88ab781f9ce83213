using Barnabas.Client.Producer;
using Barnabas.Protocol.Compression;
using Barnabas.Web;

namespace Barnabas.RestProxy.Records;

/// <summary>A record of a request, and its result.</summary>
internal sealed class ProxyRecord : IUnwrittenReceiver
{
    public byte[]? Key { get; set; }

    /// <summary>Usually a part of the pooled body, so it is valid only during the request.</summary>
    public ReadOnlyMemory<byte>? Value { get; set; }

    /// <summary>The requested partition, if any. After delivery, the record's partition.</summary>
    public int? Partition { get; set; }

    public long Offset { get; set; }

    public RecordFailure? Failure { get; set; }

    /// <summary>Whether the producer has reported that no attempt wrote the record.</summary>
    public bool IsUnwritten { get; set; }

    public void OnUnwritten() => IsUnwritten = true;
}

/// <summary>The reason why a record was not acknowledged.</summary>
/// <param name="Code">The <c>error_code</c>.</param>
/// <param name="Message">The client's or the broker's message.</param>
/// <param name="IsUnknown">Whether the record may have been written anyway.</param>
internal sealed record RecordFailure(int Code, string Message, bool IsUnknown)
{
    public bool IsPartitionDeleted { get; init; }
}

/// <summary>The records of one request, whose memory counts toward the server's budget until disposal. Not thread-safe.</summary>
internal sealed class RecordList(ByteBudget budget) : IDisposable
{
    public const int MaxRecords = 10_000;

    // The objects, the producer's bookkeeping, and the entry in the response.
    private const int OverheadBytes = 256;

    private readonly ByteBudget.Lease _lease = new(budget);
    private PooledBuffer? _decompressed;

    public List<ProxyRecord> Items { get; } = [];

    /// <summary>The buffer for a decompressed body, which the records refer to.</summary>
    public PooledBuffer Decompressed => _decompressed ??= new(BufferPool.Shared, 0, Array.MaxLength);

    /// <exception cref="ProxyException">A limit is exceeded.</exception>
    public void Add(ProxyRecord record)
    {
        if (Items.Count == MaxRecords)
            throw new ProxyException(413, $"The request has more than {MaxRecords} records.");

        // The producer copies the record into a batch, whose array can be twice as large as its content.
        Reserve(OverheadBytes + (2L * ((record.Key?.Length ?? 0) + (record.Value?.Length ?? 0))));
        Items.Add(record);
    }

    /// <exception cref="ProxyException">The request could never fit (413), or does not fit now (429).</exception>
    public void Reserve(long bytes)
    {
        // The body may take the remaining quarter.
        if (_lease.Bytes + bytes > budget.Limit / 4 * 3)
            throw new ProxyException(413, $"The records of the request do not fit into the memory budget or {ProxyOptions.BufferKey}. Send fewer records.");
        if (!_lease.TryAdd(bytes))
            throw new ProxyException(429, ByteBudget.ExhaustedMessage);
    }

    public void Dispose()
    {
        _decompressed?.Dispose();
        _lease.Dispose();
    }
}
