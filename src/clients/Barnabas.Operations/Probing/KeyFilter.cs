using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Barnabas.Operations.Probing;

/// <summary>Selects the records of one key. The key can be plain text, or be encoded by Connect's <c>JsonConverter</c>. Immutable.</summary>
/// <param name="text">The key as a user types it.</param>
public sealed class KeyFilter(string text)
{
    private readonly byte[] _text = Encoding.UTF8.GetBytes(text);

    /// <summary>Whether a key is the text itself, its JSON string, or an envelope with that payload.</summary>
    public bool Matches(ReadOnlySpan<byte> key) =>
        key.SequenceEqual(_text) || (TryUnwrap(key, out var inner) && inner is not null && inner.AsSpan().SequenceEqual(_text));

    /// <summary>Removes the quotes or the envelope that <c>JsonConverter</c> adds to a key. Returns false if the key has neither.</summary>
    /// <param name="key">The stored key.</param>
    /// <param name="inner">The contents of a string, or else the payload's JSON, in UTF-8. Null if the payload is null.</param>
    public static bool TryUnwrap(ReadOnlySpan<byte> key, out byte[]? inner)
    {
        inner = null;
        if (!(key is [(byte)'"', .., (byte)'"'] || (key is [(byte)'{', ..] && key.IndexOf("\"payload\""u8) >= 0)) || !Utf8.IsValid(key))
            return false;
        try
        {
            var json = JsonElement.Parse(key);
            if (json.ValueKind == JsonValueKind.Object && !(HasSchema(json) && json.TryGetProperty("payload"u8, out json)))
                return false;
            inner = json.ValueKind switch
            {
                JsonValueKind.Null => null,
                JsonValueKind.String => Encoding.UTF8.GetBytes(json.GetString()!),
                _ => JsonMarshal.GetRawUtf8Value(json).ToArray(),
            };
            return true;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The key only resembles JSON.
            return false;
        }
    }

    private static bool HasSchema(JsonElement envelope) =>
        envelope.GetPropertyCount() == 2
        && envelope.TryGetProperty("schema"u8, out var schema)
        && (schema.ValueKind == JsonValueKind.Null || (schema.ValueKind == JsonValueKind.Object && schema.TryGetProperty("type"u8, out _)));
}
