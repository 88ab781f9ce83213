using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Barnabas.Client.Serialization;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;

/// <summary>Turns the bytes of a key, a value or a header into text.</summary>
/// <exception cref="SerializationException">The bytes are not valid for this type.</exception>
internal delegate string TextDeserializer(ReadOnlySpan<byte> bytes);

/// <summary>Maps Kafka's deserializer class names to functions that format values as Java does.</summary>
internal static class TextDeserializers
{
    /// <summary>Finds a deserializer by class name. Returns null, meaning raw bytes, if the name is null or unknown. Unknown names are logged.</summary>
    public static TextDeserializer? Find(string? className, ILogger logger)
    {
        if (className is null)
            return null;
        if (Known(className[(className.LastIndexOf('.') + 1)..]) is { } known)
            return known;
        // Java's toString() of a byte array is not useful, so print the raw bytes.
        if (!className.EndsWith("ByteArrayDeserializer", StringComparison.Ordinal))
            ToolLogMessages.NoDeserializer(logger, className);
        return null;
    }

    private static TextDeserializer? Known(string name) =>
        name switch
        {
            "StringDeserializer" => Encoding.UTF8.GetString,
            "ShortDeserializer" => bytes => BinaryPrimitives.ReadInt16BigEndian(RequireSize(bytes, 2, name)).ToString(CultureInfo.InvariantCulture),
            "IntegerDeserializer" => bytes => BinaryPrimitives.ReadInt32BigEndian(RequireSize(bytes, 4, name)).ToString(CultureInfo.InvariantCulture),
            "LongDeserializer" => bytes => BinaryPrimitives.ReadInt64BigEndian(RequireSize(bytes, 8, name)).ToString(CultureInfo.InvariantCulture),
            "FloatDeserializer" => bytes => Text(BinaryPrimitives.ReadSingleBigEndian(RequireSize(bytes, 4, name))),
            "DoubleDeserializer" => bytes => JavaDouble.ToText(BinaryPrimitives.ReadDoubleBigEndian(RequireSize(bytes, 8, name))),
            "BooleanDeserializer" => ReadBoolean,
            "UUIDDeserializer" => ReadUuid,
            "BytesDeserializer" => ReadBytes,
            "ByteBufferDeserializer" => bytes => $"java.nio.HeapByteBuffer[pos=0 lim={bytes.Length} cap={bytes.Length}]",
            "VoidDeserializer" => _ => throw new SerializationException("Data should be null for a VoidDeserializer."),
            _ => null,
        };

    private static ReadOnlySpan<byte> RequireSize(ReadOnlySpan<byte> bytes, int size, string name) =>
        bytes.Length == size
            ? bytes
            : throw new SerializationException($"Size of data received by {name} is not {size}").Because(FailureCause.WrongDeserializer);

    // The shortest digits that round-trip the float, in Java's double notation.
    private static string Text(float value) =>
        JavaDouble.ToText(float.IsFinite(value) ? double.Parse(value.ToString("R", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture) : value);

    private static string ReadBoolean(ReadOnlySpan<byte> bytes) =>
        RequireSize(bytes, 1, "BooleanDeserializer")[0] switch
        {
            0 => "false",
            1 => "true",
            var other => throw new SerializationException($"Unexpected byte received by BooleanDeserializer: {(sbyte)other}"),
        };

    private static string ReadUuid(ReadOnlySpan<byte> bytes) =>
        Guid.TryParseExact(Encoding.UTF8.GetString(bytes), "D", out var uuid)
            ? uuid.ToString("D")
            : throw new SerializationException("Error parsing data into UUID");

    private static string ReadBytes(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        foreach (var value in bytes)
        {
            if (value is >= (byte)' ' and <= (byte)'~' and not (byte)'\\')
                text.Append((char)value);
            else
                text.Append(CultureInfo.InvariantCulture, $"\\x{value:X2}");
        }

        return text.ToString();
    }
}
