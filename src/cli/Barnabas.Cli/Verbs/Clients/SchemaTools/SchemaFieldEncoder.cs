using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Barnabas.Cli.Framework;
using Barnabas.Configuration;
using Barnabas.SchemaRegistry;
using Barnabas.SchemaRegistry.Rest;
using Barnabas.Schemas;
using Barnabas.Schemas.Avro;
using Barnabas.Schemas.Protobuf;

namespace Barnabas.Cli.Verbs.Clients.SchemaTools;

/// <summary>Encodes either keys or values, according to the properties of Confluent's message readers.</summary>
internal sealed class SchemaFieldEncoder
{
    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private readonly string _part;
    private readonly string _topic;
    private readonly SchemaSelector _selector;
    private readonly Func<string, byte[]>? _serializer;
    private readonly string? _messageName;
    private readonly int? _id;
    private SchemaDefinition? _definition;
    private ParsedSchema? _schema;
    private ResolvedSchema? _selected;

    public SchemaFieldEncoder(RegistryCodec codec, SchemaType type, string topic, bool isKey, ToolProperties properties)
    {
        (_part, _topic) = (isKey ? "key" : "value", topic);
        string[] ruleProperties = [$"{_part}.rule.set", $"{_part}.metadata", "use.latest.with.metadata", "rule.executors"];
        if (properties.Where(ruleProperties.Contains).FirstOrDefault(pair => !string.IsNullOrWhiteSpace(pair.Value)).Key is { } name)
            throw new VerbException($"The property {name} is not supported, because this tool does not execute data rules such as field encryption");
        _serializer = isKey && properties.Text("key.serializer") is { } serializer ? FindSerializer(serializer) : null;
        _messageName = type == SchemaType.Protobuf ? properties.Text($"{_part}.schema.full.name") : null;
        _definition = ReadDefinition(type, properties);
        if (properties.Text($"{_part}.schema.id") is { } text)
            _id = int.TryParse(text, CultureInfo.InvariantCulture, out var id)
                ? id
                : throw new VerbException($"{_part}.schema.id must be a number, but is '{text}'");
        var hasSchema = _definition is not null || _id is not null;
        var strategy = properties.Text($"{_part}.subject.name.strategy") ?? "TopicNameStrategy";
        _selector = new(codec, type, isKey, SchemaSelector.FindStrategy(strategy) ?? throw new VerbException($"Unsupported subject name strategy {strategy}"))
        {
            AutoRegisters = properties.Flag("auto.register", properties.Flag("auto.register.schemas", true)) && hasSchema,
            Normalizes = properties.Flag("normalize.schemas", false),
            UsesLatest = properties.Flag("use.latest.version", false),
            Id = null,
            MessageName = _messageName,
            IsStrict = properties.Flag("latest.compatibility.strict", true) && hasSchema,
        };
        if (!hasSchema && _serializer is null && _selector is not { UsesLatest: true, Strategy: SubjectNameStrategy.Topic })
            throw new VerbException($"Set the property {_part}.schema, {_part}.schema.file or {_part}.schema.id{(isKey ? ", or key.serializer" : "")}");
    }

    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_id is { } id)
            {
                var registered = _selector.RequireWritable(await _selector.Codec.GetAsync(new(id), $"{_topic}-{_part}", cancellationToken));
                (_, _definition, _schema) = registered;

                // Registering the schema again could change its ID and the subject's latest version.
                if (_selector.UsesOwnSchema)
                    _selected = registered;
            }
            else if (_definition is not null)
            {
                _schema = await _selector.Codec.ParseAsync(_definition, validate: true, cancellationToken);
            }
        }
        catch (Exception error) when (IsUserError(error))
        {
            throw new VerbException($"Failed to load the {_part} schema: {error.Message}", error);
        }
    }

    public async ValueTask<byte[]> EncodeAsync(ReadOnlyMemory<byte> field, int lineNumber, CancellationToken cancellationToken)
    {
        try
        {
            var text = StrictUtf8.GetString(field.Span);
            if (_serializer is not null)
                return _serializer(text);
            // A mistyped schema must not be registered: it would constrain the subject's later versions.
            if (_selected is null && _selector.AutoRegisters)
                _schema!.EncodeFromJson(text, JsonStyle.Standard, _messageName);
            _selected ??= await _selector.SelectAsync(_topic, new(_schema!), _definition?.References ?? [], cancellationToken);
            return _selected.EncodeFromJson(WithOwnBranch(text, _selected), JsonStyle.Standard, _messageName ?? FindOwnMessage(_selected));
        }
        catch (Exception error) when (IsUserError(error))
        {
            throw new VerbException($"Failed to serialize the {_part} on line number {lineNumber}: {error.Message}", error);
        }
    }

    // The subject's latest schema may be a union of event types, several of which have the same fields.
    private string WithOwnBranch(string json, ResolvedSchema selected) =>
        selected.Schema is AvroSchema avro && _schema?.RecordName is { } name && avro.Root.Branches.Any(branch => branch.FullName == name)
            ? $"{{\"{JsonEncodedText.Encode(name)}\":{json}}}"
            : json;

    // The subject's latest schema may declare its messages in another order.
    private string? FindOwnMessage(ResolvedSchema selected) =>
        selected.Schema is ProtobufSchema protobuf && _schema?.RecordName is { } name ? protobuf.FindMessage(name)?.FullName : null;

    private static bool IsUserError(Exception error) =>
        error is InvalidDataException or InvalidSchemaException or SchemaRegistryException or NotSupportedException or DecoderFallbackException;

    // Returns null for the serializers that use the key's schema.
    private static Func<string, byte[]>? FindSerializer(string className) =>
        className[(className.LastIndexOf('.') + 1)..] switch
        {
            "KafkaAvroSerializer" or "KafkaProtobufSerializer" or "KafkaJsonSchemaSerializer" => null,
            "StringSerializer" => Encoding.UTF8.GetBytes,
            "ShortSerializer" => SerializeInteger<short>,
            "IntegerSerializer" => SerializeInteger<int>,
            "LongSerializer" => SerializeInteger<long>,
            _ => throw new VerbException($"key.serializer must be StringSerializer, ShortSerializer, IntegerSerializer or LongSerializer, but is {className}"),
        };

    private static byte[] SerializeInteger<T>(string text)
        where T : IBinaryInteger<T>
    {
        var bytes = new byte[T.Zero.GetByteCount()];
        if (!T.TryParse(text, CultureInfo.InvariantCulture, out var number))
            throw new InvalidDataException($"'{text}' is not a {bytes.Length * 8}-bit integer.");
        number.WriteBigEndian(bytes);
        return bytes;
    }

    private SchemaDefinition? ReadDefinition(SchemaType type, ToolProperties properties)
    {
        var (text, file) = (properties.Text($"{_part}.schema"), properties.Text($"{_part}.schema.file"));
        if (new[] { text, file, properties.Text($"{_part}.schema.id") }.Count(source => source is not null) > 1)
            throw new VerbException($"Set only one of {_part}.schema, {_part}.schema.file and {_part}.schema.id");
        try
        {
            text = file is null ? text : TextInput.ReadFile(file);
            return text is null ? null : new(text, type) { References = ReadReferences(properties.Text($"{_part}.refs") ?? "[]") };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new VerbException($"Cannot read {_part}.schema.file: {error.Message}", error);
        }
    }

    private IReadOnlyList<SchemaReference> ReadReferences(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, RegistryJson.Default.IReadOnlyListSchemaReference) ?? [];
        }
        catch (JsonException)
        {
            throw new VerbException($"{_part}.refs must be a JSON array of objects with a name, a subject and a version");
        }
    }
}
