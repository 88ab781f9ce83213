using Barnabas.Protocol;

namespace Barnabas.Client.Admin;

/// <summary>
/// The tagged field with which a Barnabas broker adds evidence for a diagnosis to a response. It does so only if the request has the same tag, so other
/// clients never receive it. Other brokers ignore the tag (KIP-482). A reader ignores bytes after the fields that it knows.
/// </summary>
internal static class DiagnosticTag
{
    // Far above the tags of Apache Kafka.
    private const int Tag = 16_200;

    public static List<RawTaggedField> Request(int tag = Tag) => [new(tag, ReadOnlyMemory<byte>.Empty)];

    public static bool IsIn(List<RawTaggedField>? fields, int tag = Tag) => fields?.Exists(field => field.Tag == tag) == true;

    public static List<RawTaggedField> Write(Action<BinaryWriter> write, int tag = Tag)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        write(writer);
        return [new(tag, bytes.ToArray())];
    }

    /// <returns>Null if the field is absent.</returns>
    /// <exception cref="KafkaException">The field is malformed.</exception>
    public static T? Read<T>(List<RawTaggedField>? fields, Func<BinaryReader, T> read, int tag = Tag)
        where T : class
    {
        if (fields?.Find(field => field.Tag == tag) is not { } found || found.Tag != tag)
            return null;
        using var reader = new BinaryReader(new MemoryStream(found.Data.ToArray()));
        try
        {
            return read(reader);
        }
        catch (Exception error) when (error is IOException or FormatException)
        {
            throw new KafkaException(ErrorCode.UnknownServerError, $"Tagged field {tag} is malformed.", error);
        }
    }

    public static void WriteList<T>(this BinaryWriter writer, IReadOnlyList<T> items, Action<T> write)
    {
        writer.Write(items.Count);
        foreach (var item in items)
            write(item);
    }

    public static List<T> ReadList<T>(this BinaryReader reader, Func<T> read)
    {
        var items = new List<T>();
        for (var left = reader.ReadInt32(); left > 0; left--)
            items.Add(read());
        return items;
    }
}
