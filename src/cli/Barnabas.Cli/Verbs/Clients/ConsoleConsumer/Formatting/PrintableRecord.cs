using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;

/// <summary>The formatter's view of a record from a consumer or share consumer.</summary>
internal readonly struct PrintableRecord
{
    private readonly RecordHeaderEnumerable _headers;
    private readonly IReadOnlyList<RecordHeader>? _copiedHeaders;

    /// <summary>Wraps a record in a batch. Valid only for the lifetime of the batch.</summary>
    public PrintableRecord(TopicPartition partition, TimestampType timestampType, in RecordView record)
    {
        (Partition, TimestampType, Offset, Timestamp) = (partition, timestampType, record.Offset, record.Timestamp);
        (Key, Value, _headers) = (record.Key, record.Value, record.Headers);
    }

    /// <summary>Wraps a record from a share consumer.</summary>
    public PrintableRecord(in Client.Consumer.Sharing.ShareConsumeResult<byte[]?, byte[]?> result)
    {
        var record = result.Record;
        (Partition, TimestampType, Offset, Timestamp) = (record.TopicPartition, record.TimestampType, record.Offset, record.Timestamp);
        (Key, Value) = (Memory(record.Key), Memory(record.Value));
        _copiedHeaders = record.Headers;
        DeliveryCount = result.DeliveryCount;
    }

    public TopicPartition Partition { get; }

    public TimestampType TimestampType { get; }

    public long Offset { get; }

    /// <summary>The timestamp in Unix epoch milliseconds, or -1.</summary>
    public long Timestamp { get; }

    public ReadOnlyMemory<byte>? Key { get; }

    public ReadOnlyMemory<byte>? Value { get; }

    /// <summary>The delivery count, or null outside share groups.</summary>
    public int? DeliveryCount { get; }

    public IReadOnlyList<RecordHeader> Headers => _copiedHeaders ?? _headers.ToArray();

    // Without the branch, null would become an empty memory.
    private static ReadOnlyMemory<byte>? Memory(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;
}
