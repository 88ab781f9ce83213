using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Mirror.Formats;

/// <summary>
/// The headers of a checkpoint record that hold the earlier checkpoints which the target may have as the group's offset. They outlast the compaction of
/// those checkpoints. Apache Kafka ignores them.
/// </summary>
internal static class SyncedHeaders
{
    private const string Name = "barnabas.synced";

    /// <summary>Returns one header for each checkpoint, or one without a value if there is none.</summary>
    public static ConnectHeaders Create(IEnumerable<Checkpoint> synced) =>
        new(synced.DefaultIfEmpty().Select(checkpoint => new ConnectHeader(Name, Schema.OptionalBytes, checkpoint?.Value())));

    /// <summary>Returns null if the record has no such header, or if a header converter other than <c>ByteArrayConverter</c> has encoded it.</summary>
    public static List<Checkpoint>? Parse(ReadOnlyMemory<byte> key, IEnumerable<RecordHeader> headers)
    {
        var own = headers.Where(header => header.Key == Name).ToList();
        try
        {
            return own.Count == 0
                ? null
                : [.. own.Where(header => header.Value is { Length: > 0 }).Select(header => Checkpoint.Parse(key, header.Value!.Value))];
        }
        catch (MalformedMessageException)
        {
            return null;
        }
    }
}
