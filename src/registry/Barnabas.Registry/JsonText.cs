using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Barnabas.Registry;

/// <summary>Reads and writes the JSON of requests, responses and stored records.</summary>
internal static class JsonText
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    // Lookups and the initial load write many small documents, for which the buffer would be most of the allocation.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _idleBuffer;

    public static byte[] Write(Action<Utf8JsonWriter> write)
    {
        const int MaxIdleBytes = 64 * 1024;
        var buffer = _idleBuffer ?? new ArrayBufferWriter<byte>();
        _idleBuffer = null;
        using (var json = new Utf8JsonWriter(buffer, Options))
            write(json);
        var bytes = buffer.WrittenSpan.ToArray();
        buffer.ResetWrittenCount();
        _idleBuffer = buffer.Capacity <= MaxIdleBytes ? buffer : null;
        return bytes;
    }

    public static byte[] Object(Action<Utf8JsonWriter> writeProperties) =>
        Write(json =>
        {
            json.WriteStartObject();
            writeProperties(json);
            json.WriteEndObject();
        });

    /// <summary>Returns a property, or null if it is missing or null.</summary>
    /// <exception cref="JsonException">The parent is not an object.</exception>
    public static JsonElement? Find(this JsonElement parent, string name) =>
        parent.ValueKind != JsonValueKind.Object ? throw new JsonException($"Expected an object with the field '{name}'.")
        : parent.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value
        : null;

    /// <exception cref="JsonException">The property has another type.</exception>
    public static JsonElement? Find(this JsonElement parent, string name, JsonValueKind kind) =>
        parent.Find(name) is not { } value ? null
        : value.ValueKind == kind ? value
        : throw new JsonException($"The field '{name}' must be a JSON {kind.ToString().ToLowerInvariant()}.");

    public static string? FindString(this JsonElement parent, string name) => parent.Find(name, JsonValueKind.String)?.GetString();

    public static string RequireString(this JsonElement parent, string name) => parent.FindString(name) ?? throw Missing(name);

    /// <summary>Reads an integer, which may be quoted.</summary>
    public static int? FindInt(this JsonElement parent, string name) =>
        parent.Find(name) is not { } value ? null
        : (value.ValueKind == JsonValueKind.Number ? value.TryGetInt32(out var number) : int.TryParse(value.ToString(), out number)) ? number
        : throw new JsonException($"The field '{name}' must be a 32-bit integer.");

    public static int RequireInt(this JsonElement parent, string name) => parent.FindInt(name) ?? throw Missing(name);

    /// <summary>Reads a boolean, which may be quoted.</summary>
    public static bool? FindBoolean(this JsonElement parent, string name) =>
        parent.Find(name) is not { } value ? null
        : bool.TryParse(value.ToString(), out var flag) ? flag
        : throw new JsonException($"The field '{name}' must be true or false.");

    /// <summary>Writes a property whose value is JSON text, unless the value is null.</summary>
    public static void WriteRaw(this Utf8JsonWriter json, string name, string? value)
    {
        if (value is null)
            return;
        json.WritePropertyName(name);
        json.WriteRawValue(value);
    }

    public static void WriteUnlessNull(this Utf8JsonWriter json, string name, string? value)
    {
        if (value is not null)
            json.WriteString(name, value);
    }

    private static JsonException Missing(string name) => new($"The field '{name}' is required.");
}
