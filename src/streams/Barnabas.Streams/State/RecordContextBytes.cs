using Barnabas.Protocol.Records;
using Barnabas.Streams.Processing;

namespace Barnabas.Streams.State;

/// <summary>The record context, in the format of Java's buffer changelogs.</summary>
/// <param name="Timestamp">The record timestamp.</param>
/// <param name="Origin">The source topic, partition and offset.</param>
/// <param name="Headers">Its headers.</param>
internal readonly record struct RecordContextBytes(long Timestamp, RecordOrigin Origin, IReadOnlyList<RecordHeader> Headers)
{
    public void Write(JavaWriter output)
    {
        output.Int64(Timestamp);
        output.Int64(Origin.Offset);
        output.Text(Origin.Topic);
        output.Int32(Origin.Partition);
        WriteHeaders(output, Headers);
    }

    public static RecordContextBytes Read(ref JavaReader input)
    {
        var (timestamp, offset, topic, partition) = (input.Int64(), input.Int64(), input.Text(), input.Int32());
        return new RecordContextBytes(timestamp, new RecordOrigin(topic, partition, offset), ReadHeaders(ref input));
    }

    public static void WriteHeaders(JavaWriter output, IReadOnlyList<RecordHeader> headers)
    {
        output.Int32(headers.Count);
        foreach (var header in headers)
        {
            output.Text(header.Key);
            output.Array(header.Value?.ToArray());
        }
    }

    public static RecordHeader[] ReadHeaders(ref JavaReader input)
    {
        var headers = new RecordHeader[Math.Max(0, input.Int32())];
        for (var at = 0; at < headers.Length; at++)
            headers[at] = new(input.Text(), ((BorrowedBytes)input.Array()).Memory);
        return headers;
    }
}
