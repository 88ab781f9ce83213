using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Coordination.Runtime;

/// <summary>Accumulates the records for one append, and the responses that wait for it.</summary>
internal sealed class CoordinatorBatch : IDisposable
{
    /// <summary>The size of a record batch header, in bytes.</summary>
    public const int HeaderBytes = 61;

    /// <summary>The maximum size of a record's length fields, attributes, deltas and header count.</summary>
    private const int RecordOverheadBytes = 5 + 1 + 10 + 5 + 5 + 5 + 1;

    private readonly RecordBatchBuilder _builder;
    private readonly List<DeferredReply> _replies = [];

    public CoordinatorBatch(CompressionType compression, long flushAtMs)
    {
        _builder = new RecordBatchBuilder(new RecordBatchOptions { Codec = CompressionCodecs.Get(compression) });
        FlushAtMs = flushAtMs;
    }

    /// <summary>The flush deadline, in milliseconds on the shard's monotonic clock.</summary>
    public long FlushAtMs { get; }

    public int RecordCount => _builder.RecordCount;

    public int SizeInBytes => _builder.UncompressedSizeInBytes;

    /// <summary>Serializes a range of records before any of them is replayed.</summary>
    /// <exception cref="KafkaException">
    /// UNKNOWN_SERVER_ERROR: a record cannot be written at its version. RECORD_LIST_TOO_LARGE: the records exceed <paramref name="maxBytes"/>.
    /// </exception>
    public static Entry[] Serialize(IReadOnlyList<CoordinatorRecord> records, int start, int count, long maxBytes = long.MaxValue)
    {
        var entries = new Entry[count];
        using var writer = new MessageWriter();
        try
        {
            var bytes = 0L;
            for (var i = 0; i < count; i++)
            {
                if (bytes > maxBytes)
                    throw new KafkaException(ErrorCode.RecordListTooLarge, $"The records of one write exceed {maxBytes} bytes before compression.");
                entries[i] = Serialize(records[start + i], writer);
                bytes += entries[i].Key.Length + (entries[i].Value?.Length ?? 0);
            }
        }
        catch (Exception e) when (e is UnsupportedVersionException or MessageEncodingException)
        {
            throw CoordinatorErrors.Wrap(e);
        }

        return entries;
    }

    /// <summary>Returns an upper bound on the uncompressed size of the records, in bytes.</summary>
    public static int SizeOf(Entry[] entries)
    {
        var size = 0;
        foreach (var entry in entries)
            size = checked(size + RecordOverheadBytes + entry.Key.Length + (entry.Value?.Length ?? 0));
        return size;
    }

    /// <summary>The exact size of a batch that holds only these records, after compression.</summary>
    public static int Measure(Entry[] entries, CompressionType compression, long timestampMs)
    {
        using var batch = new CoordinatorBatch(compression, long.MaxValue);
        foreach (var entry in entries)
            batch.Add(entry, timestampMs);
        return batch.Build().Length;
    }

    public void Add(Entry entry, long timestampMs) => _builder.Append(timestampMs, entry.Key, ToMemory(entry.Value));

    public void AddReply(DeferredReply reply) => _replies.Add(reply);

    public Memory<byte> Build() => _builder.Build();

    /// <summary>Defers the appended batch's responses until <paramref name="endOffset"/> is committed.</summary>
    public void DeferAll(long endOffset, DeferredReplyQueue queue)
    {
        foreach (var reply in _replies)
        {
            reply.Offset = endOffset;
            queue.Add(reply);
        }
    }

    public void FailAll(KafkaException failure)
    {
        foreach (var reply in _replies)
            reply.Complete(failure);
    }

    public void Dispose() => _builder.Dispose();

    private static Entry Serialize(CoordinatorRecord record, MessageWriter writer)
    {
        writer.Reset();
        CoordinatorRecordFrame.WriteKey(writer, record.Key);
        var key = writer.ToArray();
        if (record.Value is not { } value)
            return new Entry(key, null);

        writer.Reset();
        CoordinatorRecordFrame.WriteValue(writer, value, record.ValueVersion);
        return new Entry(key, writer.ToArray());
    }

    /// <summary>Preserves null, which the implicit conversion would turn into empty memory.</summary>
    private static ReadOnlyMemory<byte>? ToMemory(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : new ReadOnlyMemory<byte>(bytes);

    /// <summary>One serialized record; a null value is a tombstone.</summary>
    internal readonly record struct Entry(byte[] Key, byte[]? Value);
}
