using System.Text;
using Barnabas.Client.Consumer;
using Barnabas.Configuration.Security;
using Barnabas.Schemas;
using Barnabas.Schemas.Protobuf;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Registry;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Deserializes the records of one search or export. A payload that cannot be decoded keeps its bytes and carries the error. Not thread-safe.
/// </summary>
internal sealed class RecordDecoder(RecordQuery query, SchemaLookup? schemas, TimeProvider time, bool detectsJson = true)
{
    // Binary data that starts with a zero byte looks like a different schema ID in every record.
    private const int MaxFailedLookups = 16;

    private static readonly TimeSpan MaxTotalWait = TimeSpan.FromSeconds(10);

    private readonly Dictionary<SchemaId, LookupResult> _keyFailures = [];
    private readonly Dictionary<SchemaId, LookupResult> _valueFailures = [];
    private (SchemaId Id, LookupResult Result)? _lastKey;
    private (SchemaId Id, LookupResult Result)? _lastValue;
    private TimeSpan _waited;

    /// <summary>Masks the secrets in Kafka Connect's records.</summary>
    public static ConsumeResult<byte[]?, byte[]?> Mask(ConsumeResult<byte[]?, byte[]?> record)
    {
        try
        {
            return ConnectRecords.Mask(record);
        }
        catch (InvalidOperationException)
        {
            // The JSON contains invalid Unicode, so its secrets cannot be located.
            return new(record.TopicPartition, record.Offset, record.Key, Encoding.UTF8.GetBytes(SecretText.Mask), record.Timestamp, record.Headers);
        }
    }

    public async ValueTask<DecodedRecord> DecodeAsync(ConsumeResult<byte[]?, byte[]?> record, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        record = Mask(record);
        return new(record, await DecodeAsync(record, isKey: true, stop), await DecodeAsync(record, isKey: false, stop));
    }

    /// <summary>Decodes a record, unless the filter rejects its key.</summary>
    public async ValueTask<DecodedRecord?> DecodeCandidateAsync(ConsumeResult<byte[]?, byte[]?> record, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var key = await DecodeAsync(record, isKey: true, stop);
        if (query.Filter.MatchesKey(key) == false)
            return null;
        record = Mask(record);
        return new(record, key, await DecodeAsync(record, isKey: false, stop));
    }

    private static ReadOnlySpan<byte> FindIdHeader(ConsumeResult<byte[]?, byte[]?> record, bool isKey)
    {
        for (var at = record.Headers.Count - 1; at >= 0; at--)
        {
            if (record.Headers[at].Key == SchemaId.HeaderName(isKey))
                return record.Headers[at].Value.GetValueOrDefault().Span;
        }
        return [];
    }

    private static Payload DecodeWith(ResolvedSchema schema, byte[] bytes, ReadOnlyMemory<byte> body)
    {
        var format = $"{(schema.Schema.Type == SchemaRegistry.SchemaType.Json ? "JSON Schema" : schema.Schema.Type.ToString())} #{schema.Id}";
        try
        {
            var (json, hasUnknownFields) = schema.Schema is ProtobufSchema protobuf
                ? DecodeProtobuf(protobuf, body.Span)
                : (schema.Schema.DecodeToJson(body, JsonStyle.Readable), false);
            // The JSON is compact already, so formatting changes only its escapes.
            var text = json.Contains('\\', StringComparison.Ordinal) ? JsonText.Format(json, isIndented: false) : json;
            return new(bytes, ContentKind.Json, text) { Format = format, HasUnknownFields = hasUnknownFields };
        }
        catch (InvalidDataException error)
        {
            return PayloadFormatter.Undecodable(bytes, $"{format}: {error.Message}");
        }
    }

    private static (string Json, bool HasUnknownFields) DecodeProtobuf(ProtobufSchema schema, ReadOnlySpan<byte> body)
    {
        var hasUnknownFields = false;
        var json = schema.ToJson(schema.Decode(body, onUndeclared: OnUndeclared), JsonStyle.Readable, onUndeclared: OnUndeclared);
        return (json, hasUnknownFields);

        void OnUndeclared(ProtoMessage type, int number) => hasUnknownFields |= !schema.HasExtension(type, number);
    }

    private async ValueTask<Payload> DecodeAsync(ConsumeResult<byte[]?, byte[]?> record, bool isKey, CancellationToken stop)
    {
        var (bytes, format) = isKey ? (record.Key, query.KeyFormat) : (record.Value, query.ValueFormat);
        if (bytes is null)
            return PayloadFormatter.Detect(null);
        if (format is not (PayloadFormat.Auto or PayloadFormat.Schema))
            return PayloadFormatter.Read(bytes, format);
        var isAuto = format == PayloadFormat.Auto;
        if (isAuto && CoordinatorPayloads.Decode(record, bytes, isKey) is { } coordinated)
            return coordinated;
        if (schemas is null)
            return isAuto ? PayloadFormatter.Detect(bytes, detectsJson) : PayloadFormatter.Undecodable(bytes, SchemaLookup.NotConfigured);
        if (!SchemaId.TryRead(bytes, FindIdHeader(record, isKey), out var id, out var body) || (isAuto && id is { Id: <= 0, Guid: null }))
            return isAuto ? PayloadFormatter.Detect(bytes, detectsJson) : PayloadFormatter.Undecodable(bytes, "The data has no schema ID.");
        var found = (isKey ? _lastKey : _lastValue) is { } last && last.Id == id ? last.Result : await FindAsync(schemas, id, isKey, stop);
        (isKey ? ref _lastKey : ref _lastValue) = (id, found);
        var payload = found.Schema is { } schema ? DecodeWith(schema, bytes, body) : PayloadFormatter.Undecodable(bytes, found.Error!);
        if (!isAuto)
            return payload;
        // An Int64 also starts with a zero byte, and its last three bytes can be valid for a schema.
        if (payload.Error is null)
            return bytes.Length == sizeof(long) && body.Length < bytes.Length ? payload with { Format = $"{payload.Format} or Int64" } : payload;
        var detected = PayloadFormatter.Detect(bytes);
        return detected.IsGuess && !found.IsUnavailable ? detected : detected with { Error = payload.Error, IsUndecoded = true };
    }

    private async ValueTask<LookupResult> FindAsync(SchemaLookup lookup, SchemaId id, bool isKey, CancellationToken stop)
    {
        var (failures, subject) = isKey ? (_keyFailures, query.Topic + "-key") : (_valueFailures, query.Topic + "-value");
        if ((failures.GetValueOrDefault(id) ?? lookup.FindCached(id, subject)) is { } known)
            return known;
        if (failures.Count >= MaxFailedLookups || _waited > MaxTotalWait)
            return new(null, $"Schema {id} was not requested, because too many lookups failed or were slow.", _waited > MaxTotalWait);
        var began = time.GetTimestamp();
        var found = await lookup.FetchAsync(id, subject, time, stop);
        _waited += time.GetElapsedTime(began);
        if (found.Schema is null)
            failures[id] = found;
        return found;
    }
}
