using System.Net;
using System.Text;
using Barnabas.Client.Memory;
using Barnabas.Configuration;
using Barnabas.Registry.Rest;
using Barnabas.SchemaRegistry;
using Barnabas.Schemas;

namespace Barnabas.RestProxy.Records;

/// <summary>Converts the JSON of a request's records to Avro, JSON Schema or Protobuf in the registry's wire format. Thread-safe.</summary>
internal sealed class SchemaEncoder : IDisposable
{
    private const int MaxSchemaLength = 1 << 20;
    private const int MaxConcurrency = 4;

    // A parsed schema is much larger than its text.
    private const int ParsedWeight = 16;

    // The text of a record is copied several times, and each of its values and objects is parsed into objects.
    private const int TextWeight = 8;
    private const int ValueBytes = 64;
    private const int ObjectBytes = 256;

    // Only as many small records as there are workers are parsed at once.
    private const int MaxUnclaimedBytes = 256 * 1024;

    private static readonly TimeSpan EncodingTimeout = TimeSpan.FromSeconds(10);

    private readonly SchemaOptions _options;
    private readonly MemoryBudget _memory;
    private readonly TimeProvider _time;
    private readonly RegistryCodec _codec;
    private readonly RegistryResponseCache<(SchemaType Type, string Text), (ParsedSchema Schema, int Length)> _parsed;

    // The caller chooses the schema, which can make a small record slow to encode and large.
    private readonly SemaphoreSlim _workers = new(MaxConcurrency);

    /// <exception cref="ConfigException">The registry's URL is invalid.</exception>
    public SchemaEncoder(SchemaOptions options, MemoryBudget memory, TimeProvider time)
    {
        (_options, _memory, _time) = (options, memory, time);
        _parsed = new(options.Registry.MaxCachedSchemas, entry => (long)ParsedWeight * entry.Length);
        try
        {
            _codec = new(new SchemaRegistryClient(options.Registry));
        }
        catch (ArgumentException error)
        {
            throw new ConfigException($"{RegistryProperties.UrlKey}: {error.Message}");
        }
    }

    /// <summary>Encodes the records in place. A schema is registered only if all records match, because it constrains the subject's later versions.</summary>
    /// <returns>The schema IDs.</returns>
    /// <exception cref="ProxyException">A schema is missing or invalid, a record does not match it, or the registry is unavailable.</exception>
    public async Task<(int? Key, int? Value)> EncodeAsync(SchemaType type, string topic, RequestSchema keySchema, RequestSchema valueSchema, RecordList records)
    {
        try
        {
            var (key, value) = (await LoadAsync(type, topic, keySchema, isKey: true), await LoadAsync(type, topic, valueSchema, isKey: false));
            var parsedBytes = records.Items.Max(record =>
                Math.Max(EstimateParsedBytes(record.Key), EstimateParsedBytes(record.Value.GetValueOrDefault().Span))
            );
            await RunAsync(parsedBytes, () => Encode(key?.Schema, value?.Schema, records));
            var (keyId, valueId) = (await RegisterAsync(key, topic), await RegisterAsync(value, topic));
            foreach (var record in records.Items)
            {
                if (record.Key is not null)
                    record.Key = new SchemaId(keyId!.Value).Frame(record.Key);
                if (record.Value is { } payload)
                    record.Value = new SchemaId(valueId!.Value).Frame(payload.Span);
            }
            return (keyId, valueId);
        }
        catch (SchemaRegistryException error)
        {
            var isVerdict = error.Status is HttpStatusCode.NotFound or HttpStatusCode.Conflict or HttpStatusCode.UnprocessableEntity;
            throw new ProxyException(isVerdict && error.RegistryErrorCode is not (0 or 404) ? 42207 : 503, error.Message);
        }
        catch (Exception error) when (error is InvalidSchemaException or InvalidDataException or NotSupportedException)
        {
            throw new ProxyException(42205, $"Invalid schema: {error.Message}");
        }
    }

    // The semaphore has no wait handle and is not disposed, because aborted requests may still release it.
    public void Dispose() => _codec.Client.Dispose();

    private static long EstimateParsedBytes(ReadOnlySpan<byte> json) =>
        ((long)TextWeight * json.Length) + ((long)ValueBytes * json.CountAny(",:"u8)) + ((long)ObjectBytes * json.CountAny("{["u8));

    private static byte[] Encode(ParsedSchema? schema, ReadOnlySpan<byte> json, bool isKey, RecordList records, int index)
    {
        var part = isKey ? "key" : "value";
        if (schema is null)
            throw new ProxyException(isKey ? 42201 : 42202, $"Request includes {part}s but does not include {part} schema");
        try
        {
            var payload = schema.EncodeFromJson(Encoding.UTF8.GetString(json), JsonStyle.Standard, messageName: null);
            records.Reserve(2L * Math.Max(0, payload.Length - json.Length));
            return payload;
        }
        catch (InvalidDataException error)
        {
            throw new ProxyException(42203, $"The {part} of the record at index {index} does not match the schema: {error.Message}");
        }
    }

    private void Encode(ParsedSchema? key, ParsedSchema? value, RecordList records)
    {
        var began = _time.GetTimestamp();
        foreach (var (index, record) in records.Items.Index())
        {
            if (_time.GetElapsedTime(began) > EncodingTimeout)
                throw new ProxyException(413, "The records take too long to encode. Send fewer records.");
            if (record.Key is not null)
                record.Key = Encode(key, record.Key, isKey: true, records, index);
            if (record.Value is { } json)
                record.Value = Encode(value, json.Span, isKey: false, records, index);
        }
    }

    private async Task RunAsync(long memoryBytes, Action work)
    {
        using var memory = memoryBytes > MaxUnclaimedBytes ? await RequestBudget.ClaimAsync(_memory, memoryBytes, _time) : null;
        await _workers.WaitAsync();
        try
        {
            work();
        }
        finally
        {
            _workers.Release();
        }
    }

    private async Task<Part?> LoadAsync(SchemaType type, string topic, RequestSchema schema, bool isKey)
    {
        var selector = new SchemaSelector(_codec, type, isKey, isKey ? _options.KeyStrategy : _options.ValueStrategy)
        {
            AutoRegisters = _options.AutoRegisters,
            Normalizes = false,
            UsesLatest = false,
            Id = null,
            IsStrict = false,
        };
        if (schema.Id is { } id)
        {
            var registered = await _codec.GetAsync(new(id), $"{topic}-{(isKey ? "key" : "value")}", CancellationToken.None);
            return new(selector, selector.RequireWritable(registered).Schema, id);
        }
        if (schema.Text is not { } text)
            return null;
        if (text.Length > MaxSchemaLength)
            throw new ProxyException(413, $"The schema is longer than {MaxSchemaLength} characters. Register it, and send its ID.");
        return new(selector, (await _parsed.GetAsync((type, text), ParseAsync, CancellationToken.None)).Schema, null);

        async Task<(ParsedSchema, int)> ParseAsync()
        {
            ParsedSchema? parsed = null;
            await RunAsync((long)ParsedWeight * text.Length, () => parsed = SchemaParser.Parse(type, text, [], validate: true));
            return (parsed!, text.Length);
        }
    }

    private static async Task<int?> RegisterAsync(Part? part, string topic) =>
        part is { Id: null } ? (await part.Selector.SelectAsync(topic, new(part.Schema), [], CancellationToken.None)).Id.Id : part?.Id;

    private sealed record Part(SchemaSelector Selector, ParsedSchema Schema, int? Id);
}
