using Barnabas.Configuration;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.SchemaRegistry;
using Barnabas.Schemas;
using SchemaType = Barnabas.SchemaRegistry.SchemaType;

namespace Barnabas.Connect.Schemas;

/// <summary>Decodes keys and values with the converter that their registered schema needs. Blocks while it fetches a schema. Not thread-safe.</summary>
public sealed class RegistryReader : IDisposable
{
    private const int MaxCachedIds = 10_000;

    private readonly Dictionary<string, string> _settings;
    private readonly RegistryCodec _codec;
    private readonly Dictionary<(SchemaType Type, bool IsKey), RegistryConverter> _converters = [];
    private readonly Dictionary<(string Topic, bool IsKey, SchemaId Id), (SchemaType Type, DataException? Error)> _types = [];

    /// <summary>Creates a reader from <c>schema.registry.url</c> and the registry's other connection settings. Ignores all other settings.</summary>
    /// <exception cref="ConfigException">A setting is invalid.</exception>
    public RegistryReader(IReadOnlyDictionary<string, string> settings)
    {
        _settings = settings.Where(setting => IsSetting(setting.Key)).ToDictionary();
        try
        {
            _codec = new(new SchemaRegistryClient(RegistryProperties.Parse(_settings)));
        }
        catch (ArgumentException error)
        {
            throw new ConfigException(error.Message);
        }
    }

    /// <summary>Whether a key configures the connection to the registry. Unprefixed TLS settings belong to the Kafka clients.</summary>
    public static bool IsSetting(string key) => RegistryProperties.IsKnown(key) && !key.StartsWith("ssl.", StringComparison.Ordinal);

    /// <summary>Returns a key or value without its schema ID, or null if neither its first bytes nor its header have one.</summary>
    public static ReadOnlyMemory<byte>? FindPayload(ReadOnlyMemory<byte> data, ReadOnlyMemory<byte>? header) =>
        SchemaId.TryRead(data, header.GetValueOrDefault().Span, out _, out var payload) ? payload : default(ReadOnlyMemory<byte>?);

    /// <summary>Decodes a key or value, whose schema ID is in its first bytes or in a header.</summary>
    /// <exception cref="DataException">The data is malformed, or the registry does not have its schema.</exception>
    /// <exception cref="Errors.DependencyException">The registry has failed.</exception>
    public SchemaAndValue Read(string topic, bool isKey, ReadOnlyMemory<byte> data, ReadOnlyMemory<byte>? header, CancellationToken stop)
    {
        if (!SchemaId.TryRead(data, header.GetValueOrDefault().Span, out var id, out var payload))
            throw new DataException("The data does not start with a schema ID.");
        if (!_types.TryGetValue((topic, isKey, id), out var known))
        {
            if (_types.Count == MaxCachedIds)
                _types.Clear();
            _types[(topic, isKey, id)] = known = FindType(id, $"{topic}-{(isKey ? "key" : "value")}", stop);
        }
        if (known.Error is { } unknown)
            throw new DataException(unknown.Message, unknown);
        if (!_converters.TryGetValue((known.Type, isKey), out var converter))
        {
            converter = known.Type switch
            {
                SchemaType.Avro => new Avro.AvroConverter(),
                SchemaType.Protobuf => new Protobuf.ProtobufConverter(),
                _ => new Json.JsonSchemaConverter(),
            };
            ((IConverter)converter).Configure(_settings, isKey);
            _converters[(known.Type, isKey)] = converter;
        }
        return converter.ToConnectDataAsync(topic, ConnectHeaders.Empty, id.Frame(payload.Span), stop).AsTask().GetAwaiter().GetResult();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _codec.Client.Dispose();
        foreach (var converter in _converters.Values)
            converter.Dispose();
    }

    private (SchemaType, DataException?) FindType(SchemaId id, string subject, CancellationToken stop)
    {
        try
        {
            return (_codec.GetAsync(id, subject, stop).GetAwaiter().GetResult().Schema.Type, null);
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            var failure = RegistryFailures.Translate(error, isOwnSchema: true);
            return failure is DataException unknown ? (default, unknown) : throw failure;
        }
    }
}
