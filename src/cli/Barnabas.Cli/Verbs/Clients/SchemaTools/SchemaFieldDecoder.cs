using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;
using Barnabas.Client.Serialization;
using Barnabas.SchemaRegistry;
using Barnabas.Schemas;
using Barnabas.Schemas.Protobuf;

namespace Barnabas.Cli.Verbs.Clients.SchemaTools;

/// <summary>Decodes keys and values to JSON with their registered schemas, whatever the schema type. Blocks while it fetches a schema.</summary>
/// <param name="properties">The formatter properties.</param>
/// <param name="clientFile">The consumer's properties file, which may describe the registry.</param>
/// <param name="commitsOffsets">Whether the consumer commits offsets, so that its group never receives a skipped record again.</param>
/// <param name="stop">Cancels the requests to the registry.</param>
internal sealed class SchemaFieldDecoder(ToolProperties properties, string? clientFile, bool commitsOffsets, CancellationToken stop) : IDisposable
{
    private const int SubjectNotFound = 40401;
    private const int SchemaNotFound = 40403;

    private readonly bool _printsIds = properties.Flag("print.schema.ids", false);
    private readonly bool _usesDeclaredNames = properties.Flag("preserve.json.field.name", false);
    private readonly string _idSeparator = properties.Text("schema.id.separator") ?? "\t";
    private readonly string _nullLiteral = properties.Text("null.literal") ?? "null";
    private readonly RegistryCodec _codec = new(SchemaTool.CreateClient(properties, clientFile));
    private readonly HashSet<string> _knownSubjects = [];

    /// <summary>Returns the UTF-8 text of a record's key or value.</summary>
    /// <exception cref="SchemaRegistryException">The registry failed, or may be the wrong one. Any other exception is caused by the record.</exception>
    public byte[] Decode(in PrintableRecord record, bool isKey)
    {
        if ((isKey ? record.Key : record.Value) is not { } data)
            return Format(_nullLiteral, _nullLiteral);
        var part = isKey ? "key" : "value";
        var (json, id) = FindJson(record, data, isKey)
            ?? throw new SerializationException(
                $"Unknown magic byte! The {part} does not start with a schema ID. To print it as text, add --{part}-deserializer StringDeserializer."
            );
        return Format(json, id.ToString());
    }

    /// <summary>Decodes a record's key or value. Returns null if it has no schema ID.</summary>
    /// <inheritdoc cref="Decode"/>
    public (string Json, SchemaId Id)? FindJson(in PrintableRecord record, ReadOnlyMemory<byte> data, bool isKey)
    {
        var header = record.Headers.Where(header => header.Key == SchemaId.HeaderName(isKey)).Select(header => header.Value).LastOrDefault();
        if (!SchemaId.TryRead(data, header.GetValueOrDefault().Span, out var id, out var payload))
            return null;
        var subject = $"{record.Partition.Topic}-{(isKey ? "key" : "value")}";
        try
        {
            var schema = _codec.GetAsync(id, subject, stop).GetAwaiter().GetResult().Schema;
            _knownSubjects.Add(subject);
            var json = schema is ProtobufSchema protobuf
                ? protobuf.ToJson(protobuf.Decode(payload.Span), JsonStyle.Readable, _usesDeclaredNames)
                : schema.DecodeToJson(payload, JsonStyle.Standard);
            return (json, id);
        }
        catch (SchemaRegistryException error) when (error.RegistryErrorCode == SchemaNotFound)
        {
            // A wrong URL or context makes every ID unknown, and the group would skip the whole topic.
            if (commitsOffsets && !IsKnown(subject))
                throw;
            throw new SerializationException(error.Message, error);
        }
    }

    public void Dispose() => _codec.Client.Dispose();

    // A subject is known if the registry has it, or had the schema of an earlier record. Other naming strategies do not create the subject.
    private bool IsKnown(string subject)
    {
        if (_knownSubjects.Contains(subject))
            return true;
        try
        {
            _ = _codec.Client.GetLatestAsync(subject, stop).GetAwaiter().GetResult();
        }
        catch (SchemaRegistryException error) when (error.RegistryErrorCode == SubjectNotFound)
        {
            return false;
        }

        _knownSubjects.Add(subject);
        return true;
    }

    private byte[] Format(string json, string id) => Encoding.UTF8.GetBytes(_printsIds ? json + _idSeparator + id : json);
}
