using System.Buffers.Binary;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Mirror.Formats;

/// <summary>
/// The headers of a checkpoint record that describe the group's offset on the target before the checkpoint. They outlast the compaction of earlier
/// checkpoints. Apache Kafka ignores them.
/// </summary>
/// <param name="Earlier">The earlier checkpoints that the target may have as the group's offset.</param>
/// <param name="Replaced">The offset that the target had and that the checkpoint is to replace, or null if there is none or it is unknown.</param>
internal sealed record SyncedHeaders(IReadOnlyList<Checkpoint> Earlier, long? Replaced = null)
{
    private const string EarlierName = "barnabas.synced";
    private const string ReplacedName = "barnabas.replaces";

    /// <summary>Returns one header for each earlier checkpoint, or one without a value if there is none, and one for the replaced offset.</summary>
    public ConnectHeaders Serialize()
    {
        var headers = Earlier.DefaultIfEmpty().Select(checkpoint => new ConnectHeader(EarlierName, Schema.OptionalBytes, checkpoint?.Value()));
        if (Replaced is not { } offset)
            return new(headers);
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(value, offset);
        return new(headers.Append(new ConnectHeader(ReplacedName, Schema.OptionalBytes, value)));
    }

    /// <summary>Returns null if the record has no such headers, or if a header converter other than <c>ByteArrayConverter</c> has encoded them.</summary>
    public static SyncedHeaders? Parse(ReadOnlyMemory<byte> key, IEnumerable<RecordHeader> headers)
    {
        var values = headers.ToLookup(header => header.Key, header => header.Value ?? ReadOnlyMemory<byte>.Empty);
        if (!values.Contains(EarlierName))
            return null;
        var replaced = values[ReplacedName].FirstOrDefault();
        try
        {
            return new(
                [.. values[EarlierName].Where(value => !value.IsEmpty).Select(value => Checkpoint.Parse(key, value))],
                replaced.Length == sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(replaced.Span) : null
            );
        }
        catch (MalformedMessageException)
        {
            return null;
        }
    }
}
