using System.Globalization;
using Barnabas.Client.Consumer;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>The original Kafka record, retained for error reporting.</summary>
internal sealed record ConsumedRecord(
    string Topic,
    int Partition,
    long Offset,
    byte[]? Key,
    byte[]? Value,
    IReadOnlyList<RecordHeader> Headers,
    long? Timestamp
)
{
    /// <summary>The record's location for messages, as <c>topic-partition@offset</c>.</summary>
    public string Location => FormatLocation(Topic, Partition, Offset);

    public static ConsumedRecord Of(in ConsumeResult<byte[]?, byte[]?> result) =>
        new(result.Topic, result.Partition, result.Offset, result.Key, result.Value, result.Headers, result.Timestamp < 0 ? null : result.Timestamp);

    public static string FormatLocation(string topic, int partition, long offset) =>
        string.Create(CultureInfo.InvariantCulture, $"{topic}-{partition}@{offset}");
}
