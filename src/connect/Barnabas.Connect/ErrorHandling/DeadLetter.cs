using System.Globalization;
using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>The content of a record for the dead letter topic.</summary>
/// <param name="Location">Identifies the failed record in messages.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Headers">The failed record's own headers.</param>
/// <param name="Timestamp">The timestamp, or null for the current time.</param>
/// <param name="Origin">The context headers that identify the failed record, without their prefix.</param>
internal sealed record DeadLetter(
    string Location,
    byte[]? Key,
    byte[]? Value,
    IReadOnlyList<RecordHeader> Headers,
    long? Timestamp,
    IReadOnlyList<(string Name, string Text)> Origin
)
{
    /// <summary>A sink's record, unchanged.</summary>
    public static DeadLetter Of(ConsumedRecord record) =>
        new(
            record.Location,
            record.Key,
            record.Value,
            record.Headers,
            record.Timestamp,
            [("topic", record.Topic), ("partition", Text(record.Partition)), ("offset", Text(record.Offset))]
        );

    /// <summary>A source's record that Kafka has rejected.</summary>
    public static DeadLetter Of(RecordOrigin origin, ProducerRecord<byte[]?, byte[]?> record) =>
        new(origin.ToString(), record.Key, record.Value, record.Headers ?? [], null, OriginOf(origin, ("topic", record.Topic), record.Timestamp));

    /// <summary>A source's record that could not be converted. The connector's converters may be the cause, so they are not used.</summary>
    public static DeadLetter Of(RecordOrigin origin, ConnectRecord record) =>
        new(
            origin.ToString(),
            Serialize(record.KeySchema, record.Key),
            Serialize(record.ValueSchema, record.Value),
            [
                .. record.Headers.Select(header => new RecordHeader(
                    header.Key,
                    Serialize(header.Schema, header.Value) is { } bytes ? bytes : default(ReadOnlyMemory<byte>?)
                )),
            ],
            null,
            // Not "topic", which would let a replay write unconverted data to it.
            OriginOf(origin, ("target.topic", record.Topic), record.Timestamp)
        );

    // The timestamp is only a header, because Kafka may have rejected it.
    private static List<(string Name, string Text)> OriginOf(RecordOrigin origin, (string Name, string Text) topic, long? timestamp)
    {
        List<(string Name, string Text)> headers = [topic];
        if (origin.Partition is not null)
            headers.Add(("source.partition", Json(origin.Partition)));
        if (origin.Offset is not null)
            headers.Add(("source.offset", Json(origin.Offset)));
        if (timestamp is { } time)
            headers.Add(("timestamp", Text(time)));
        return headers;
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Json(IReadOnlyDictionary<string, object?> map) =>
        Encoding.UTF8.GetString(Serialize(null, map.ToDictionary(object (field) => field.Key, field => field.Value))!);

    private static byte[]? Serialize(Schema? schema, object? value)
    {
        if (value is null or byte[])
            return (byte[]?)value;
        if (value is string text)
            return Encoding.UTF8.GetBytes(text);
        try
        {
            return JsonConverter.WithoutSchemas().FromConnectData("", ConnectHeaders.Empty, schema ?? (value as Struct)?.Schema, value);
        }
        catch (Exception error) when (error is DataException or InvalidCastException or ArgumentException)
        {
            // The value does not match its schema, or JSON cannot represent it.
            return Encoding.UTF8.GetBytes(ValueText.Of(value));
        }
    }
}
