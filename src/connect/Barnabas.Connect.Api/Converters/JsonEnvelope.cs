using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Converters;

/// <summary>
/// Caches the leading bytes of the last record that had a schema. A record that starts with the same bytes has the same schema, so the schema need not be
/// parsed again. The schema makes up most of a record's bytes. Not thread-safe.
/// </summary>
internal sealed class JsonEnvelope
{
    private static ReadOnlySpan<byte> Begin => "{\"schema\":"u8;

    private static ReadOnlySpan<byte> Middle => ",\"payload\":"u8;

    private byte[] _prefix = [];
    private Schema? _schema;

    // Created at the first cache hit, because a topic whose schemas alternate would never use it.
    private (bool IsKnown, FlatStructReader? Reader) _flat;

    /// <summary>Caches the prefix of a parsed record, if it has the layout that JsonConverter writes.</summary>
    public void Remember(byte[] record, JsonElement schemaJson, Schema? schema)
    {
        Clear();
        var text = JsonMarshal.GetRawUtf8Value(schemaJson);
        var length = Begin.Length + text.Length + Middle.Length;
        if (
            schema is null
            || record.Length <= length
            || !record.AsSpan().StartsWith(Begin)
            || !record.AsSpan(Begin.Length).StartsWith(text)
            || !record.AsSpan(Begin.Length + text.Length).StartsWith(Middle)
        )
            return;
        _prefix = record[..length];
        _schema = schema;
    }

    public void Clear() => (_prefix, _flat, _schema) = ([], default, null);

    /// <summary>Reads a record that has the cached prefix and ends after its payload. Returns null for any other record.</summary>
    /// <exception cref="DataException">The payload does not match the schema.</exception>
    public SchemaAndValue? TryRead(byte[] record, JsonValues values)
    {
        if (_schema is null || record.Length <= _prefix.Length + 1 || record[^1] != (byte)'}' || !record.AsSpan().StartsWith(_prefix))
            return null;
        var payload = record.AsMemory(_prefix.Length, record.Length - _prefix.Length - 1);
        if (!_flat.IsKnown)
            _flat = (true, FlatStructReader.For(_schema));
        if (_flat.Reader?.TryRead(payload.Span) is { } row)
            return new SchemaAndValue(_schema, row);
        using var document = TryParse(payload);
        return document is null ? null : new SchemaAndValue(_schema, values.Read(_schema, document.RootElement));
    }

    private static JsonDocument? TryParse(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return JsonDocument.Parse(payload, ConverterLimits.Json);
        }
        catch (JsonException)
        {
            // The payload is followed by another field or is malformed. Parsing the whole record reports which.
            return null;
        }
    }
}
