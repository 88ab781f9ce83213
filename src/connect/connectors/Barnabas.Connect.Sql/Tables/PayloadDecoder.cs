using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.PlainJson;
using Barnabas.Connect.Records;
using Barnabas.Connect.Schemas;
using Barnabas.Operations.Probing;

namespace Barnabas.Connect.Sql.Tables;

/// <summary>A key or value without its envelope or schema ID.</summary>
/// <param name="Bytes">JSON, other text or binary data; null for a null.</param>
/// <param name="IsText">Whether the bytes are valid UTF-8.</param>
/// <param name="IsObject">Whether the bytes are a JSON object, whose fields the scanner has located.</param>
/// <param name="Problem">Why the bytes could not be decoded, or null.</param>
internal readonly record struct Payload(ReadOnlyMemory<byte>? Bytes, bool IsText = false, bool IsObject = false, string? Problem = null);

/// <summary>Decodes a topic's keys or values: plain JSON, JsonConverter's envelope and the schema registry's formats. Not thread-safe.</summary>
internal sealed class PayloadDecoder(string topic, bool isKey, RegistryReader? registry, CancellationToken stop)
{
    private const int MaxCachedSchemas = 64;

    private readonly List<(byte[] Json, Schema? Schema, bool HasLogicalTypes)> _schemas = [];
    private JsonConverter? _converter;

    public FieldScanner Scanner { get; } = new();

    /// <exception cref="Errors.ConnectException">The registry has failed.</exception>
    public Payload Decode(in InputRecord record)
    {
        if ((isKey ? record.Key : record.Value) is not { } bytes)
            return default;
        try
        {
            var header = record.FindHeader(isKey ? "__key_schema_id"u8 : "__value_schema_id"u8);
            if (header is null && (bytes.Span is [(byte)'{', ..] || RegistryReader.FindPayload(bytes, null) is null))
                return isKey && !HasLogicalTypes(bytes.Span) ? ReadKey(bytes) : Read(bytes, null, unwraps: true);
            return registry is null
                ? new(bytes, Problem: "the value seems to start with a schema ID, but no schema registry URL is set")
                : ReadRegistered(registry, bytes, header);
        }
        catch (DataException error)
        {
            return new(bytes, Problem: error.Message.TrimEnd('.'));
        }
    }

    // Only a converter can decode such values.
    private static bool HasLogicalTypes(ReadOnlySpan<byte> json) => json.IndexOf("org.apache.kafka.connect.data."u8) >= 0;

    private static Payload ReadKey(ReadOnlyMemory<byte> key) =>
        !KeyFilter.TryUnwrap(key.Span, out var text) ? new(key, IsText: Utf8.IsValid(key.Span))
        : text is null ? default
        : new Payload(text, IsText: true);

    private Payload ReadRegistered(RegistryReader reader, ReadOnlyMemory<byte> bytes, ReadOnlyMemory<byte>? header)
    {
        try
        {
            return Read(reader.Read(topic, isKey, bytes, header, stop));
        }
        catch (DataException)
        {
            // A JSON Schema permits fields that it does not declare. Its converter has no place for them, but a table does.
            if (RegistryReader.FindPayload(bytes, header) is { } json && Read(json, null, unwraps: false) is { IsObject: true } plain)
                return plain;
            throw;
        }
    }

    private Payload Read(SchemaAndValue data) =>
        data.Value switch
        {
            null => default,
            byte[] bytes => Read(bytes, null, unwraps: false),
            string text => Read(Encoding.UTF8.GetBytes(text), null, unwraps: false),
            var value => Read(Encoding.UTF8.GetBytes(ValueJson.Of(value, data.Schema)), data.Schema, unwraps: false),
        };

    private Payload Read(ReadOnlyMemory<byte> bytes, Schema? schema, bool unwraps)
    {
        if (!Utf8.IsValid(bytes.Span))
            return new(bytes);
        // Windows tools write a byte order mark, and C programs often send a string's terminating NUL.
        var json = (bytes.Span.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes).TrimEnd((byte)0);
        if (!Scanner.TryScan(json.Span))
            return new(bytes, IsText: true);
        if (unwraps && Scanner.Current is [{ Name: "schema" or "payload" } first, { Name: "schema" or "payload" } second])
        {
            var (definition, payload) = first.Name == "schema" ? (first, second) : (second, first);
            if (definition.Kind == JsonKind.Null || (definition.Kind == JsonKind.Container && json.Span[definition.Range].IndexOf("\"type\""u8) >= 0))
                return Unwrap(json, json[definition.Range], payload);
        }
        Scanner.Count(schema);
        return new(json, IsText: true, IsObject: true);
    }

    private Payload Unwrap(ReadOnlyMemory<byte> envelope, ReadOnlyMemory<byte> definition, TopicField payload)
    {
        var (_, schema, hasLogicalTypes) = FindSchema(definition);
        if (payload.Kind == JsonKind.Null)
            return default;
        if (payload.Kind == JsonKind.Container && !hasLogicalTypes)
            return Read(envelope[payload.Range], schema, unwraps: false);
        if (_converter is null)
            (_converter = new()).Configure(new Dictionary<string, string>());
        return Read(_converter.ToConnectData(topic, ConnectHeaders.Empty, envelope.ToArray()));
    }

    private (byte[], Schema?, bool) FindSchema(ReadOnlyMemory<byte> definition)
    {
        foreach (var known in _schemas)
        {
            if (definition.Span.SequenceEqual(known.Json))
                return known;
        }
        if (_schemas.Count == MaxCachedSchemas)
            _schemas.Clear();
        using var document = JsonDocument.Parse(definition, ConverterLimits.Json);
        var schema = JsonSchemas.Read(document.RootElement, new JsonValues(isDecimalNumeric: false, replacesNull: false));
        _schemas.Add((definition.ToArray(), schema, HasLogicalTypes(definition.Span)));
        return _schemas[^1];
    }
}
