using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// The properties of a record for which Kafka has failed a source task. The restarted task sends a record with the same properties before the rest of its
/// poll, so that another rejection does not duplicate the other records.
/// </summary>
/// <param name="Topic">The record's topic.</param>
/// <param name="Shape">Its sizes and timestamp.</param>
/// <param name="Error">Kafka's error.</param>
internal sealed record RejectedRecord(string Topic, RecordShape Shape, ErrorCode Error)
{
    public bool Matches(ProducerRecord<byte[]?, byte[]?> record) =>
        record.Topic == Topic
        && RecordShape.Of(record) is var other
        && Error switch
        {
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => other.KeyBytes + other.ValueBytes >= Shape.KeyBytes + Shape.ValueBytes,
            ErrorCode.InvalidTimestamp => other.Timestamp == Shape.Timestamp,
            ErrorCode.InvalidRecord => Shape.KeyBytes < 0 ? other.KeyBytes < 0 : (other.KeyBytes, other.ValueBytes) == (Shape.KeyBytes, Shape.ValueBytes),
            _ => true,
        };
}

/// <summary>The sizes of a record's key and value, each -1 for null, and its timestamp.</summary>
internal readonly record struct RecordShape(int KeyBytes, int ValueBytes, long? Timestamp)
{
    public static RecordShape Of(ProducerRecord<byte[]?, byte[]?> record) => new(record.Key?.Length ?? -1, record.Value?.Length ?? -1, record.Timestamp);
}
