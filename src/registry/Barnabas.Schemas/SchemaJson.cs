using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Client.Serialization;

namespace Barnabas.Schemas;

/// <summary>Reads untrusted JSON, and prints JSON like Jackson.</summary>
internal static class SchemaJson
{
    private const int MaxQuotedLength = 120;

    /// <exception cref="InvalidSchemaException">The text is not valid JSON.</exception>
    public static JsonElement ParseSchema(string text, JsonCommentHandling comments)
    {
        try
        {
            return Parse(Encoding.UTF8.GetBytes(text), comments);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new InvalidSchemaException($"The schema is not valid JSON: {SchemaRegistry.Framed.Reason(e)}", e);
        }
    }

    /// <exception cref="InvalidDataException">The bytes are not valid JSON.</exception>
    public static JsonElement ParseData(ReadOnlySpan<byte> json)
    {
        try
        {
            return Utf8.IsValid(json) ? Parse(json, JsonCommentHandling.Disallow) : throw new InvalidDataException("The data is not valid UTF-8.");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new InvalidDataException($"The data is not valid JSON: {SchemaRegistry.Framed.Reason(e)}", e);
        }
    }

    /// <summary>Indexes an object. A repeated key keeps its first position and its last value.</summary>
    public static OrderedDictionary<string, JsonElement> Members(JsonElement value)
    {
        var members = new OrderedDictionary<string, JsonElement>();
        foreach (var member in value.EnumerateObject())
            members[member.Name] = member.Value;
        return members;
    }

    public static string Print(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, new() { Encoder = JsonEncoders.Minimal }))
            write(writer);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    public static void Write(Utf8JsonWriter writer, JsonElement value, bool sortKeys, Func<JsonElement, string> formatNumber)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                WriteMembers(writer, Members(value), sortKeys, formatNumber);
                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                    Write(writer, item, sortKeys, formatNumber);
                writer.WriteEndArray();
                break;
            case JsonValueKind.Number:
                writer.WriteRawValue(formatNumber(value));
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }

    public static void WriteMembers(
        Utf8JsonWriter writer,
        IEnumerable<KeyValuePair<string, JsonElement>> members,
        bool sortKeys,
        Func<JsonElement, string> formatNumber
    )
    {
        foreach (var (name, value) in sortKeys ? members.OrderBy(member => member.Key, StringComparer.Ordinal) : members)
        {
            writer.WritePropertyName(name);
            Write(writer, value, sortKeys, formatNumber);
        }
    }

    /// <summary>Truncates untrusted text for an error message.</summary>
    public static string Abbreviate(string text) =>
        text.Length <= MaxQuotedLength ? text : text[..(char.IsLowSurrogate(text[MaxQuotedLength]) ? MaxQuotedLength - 1 : MaxQuotedLength)] + "…";

    public static string Abbreviate(JsonElement value) => Abbreviate(value.GetRawText());

    private static JsonElement Parse(ReadOnlySpan<byte> json, JsonCommentHandling comments)
    {
        if (json.StartsWith(Encoding.UTF8.Preamble))
            json = json[Encoding.UTF8.Preamble.Length..];
        // An escaped unpaired surrogate would otherwise throw later, when its string is read.
        if (json.IndexOf("\\u"u8) >= 0)
        {
            var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = SchemaLimits.MaxJsonDepth, CommentHandling = comments });
            while (reader.Read())
            {
                if (reader.ValueIsEscaped)
                    _ = reader.GetString();
            }
        }
        return JsonElement.Parse(json, new() { MaxDepth = SchemaLimits.MaxJsonDepth, CommentHandling = comments });
    }
}
