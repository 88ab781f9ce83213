using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Clients.ConsoleProducer;
using Barnabas.SchemaRegistry;
using Barnabas.Schemas;

namespace Barnabas.Cli.Verbs.Clients.SchemaTools;

/// <summary>Encodes the key and value of the console producer's lines with registered schemas.</summary>
internal sealed class SchemaLineEncoder : IDisposable
{
    private readonly RegistryCodec _codec;
    private readonly SchemaFieldEncoder? _key;
    private readonly SchemaFieldEncoder _value;

    /// <exception cref="VerbException">A property is missing or invalid.</exception>
    public SchemaLineEncoder(SchemaType type, string topic, ToolProperties properties, string? clientFile)
    {
        _codec = new(SchemaTool.CreateClient(properties, clientFile));
        _key = properties.Flag("parse.key", false) ? new(_codec, type, topic, isKey: true, properties) : null;
        _value = new(_codec, type, topic, isKey: false, properties);
    }

    /// <summary>Loads the schemas, so that an invalid one is reported before any input is read. Registers nothing.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        if (_key is not null)
            await _key.LoadAsync(cancellationToken);
        await _value.LoadAsync(cancellationToken);
    }

    /// <exception cref="VerbException">The line does not match its schema, or the registry rejected the schema.</exception>
    public async ValueTask<LineRecord> EncodeAsync(LineRecord line, int lineNumber, CancellationToken cancellationToken)
    {
        if (_key is not null && line.Key is { } key)
            line = line with { Key = await _key.EncodeAsync(key, lineNumber, cancellationToken) };
        return line.Value is { } value ? line with { Value = await _value.EncodeAsync(value, lineNumber, cancellationToken) } : line;
    }

    public void Dispose() => _codec.Client.Dispose();
}
