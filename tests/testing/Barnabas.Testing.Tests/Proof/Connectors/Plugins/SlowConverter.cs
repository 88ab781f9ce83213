using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>A string converter that waits like one with a schema registry, so that a task can be stopped in the middle of a poll's records.</summary>
internal sealed class SlowConverter(PluginHost host) : IConverter
{
    public void Configure(IReadOnlyDictionary<string, string> configs, bool isKey)
    {
        // It has no settings.
    }

    public byte[]? FromConnectData(string topic, ConnectHeaders headers, Schema? schema, object? value) => Encoding.UTF8.GetBytes((string)value!);

    public SchemaAndValue ToConnectData(string topic, ConnectHeaders headers, byte[]? bytes) => new(null, Encoding.UTF8.GetString(bytes!));

    public async ValueTask<byte[]?> FromConnectDataAsync(
        string topic,
        ConnectHeaders headers,
        Schema? schema,
        object? value,
        CancellationToken cancellationToken
    )
    {
        await WaitAsync(cancellationToken);
        return FromConnectData(topic, headers, schema, value);
    }

    public async ValueTask<SchemaAndValue> ToConnectDataAsync(string topic, ConnectHeaders headers, byte[]? bytes, CancellationToken cancellationToken)
    {
        await WaitAsync(cancellationToken);
        return ToConnectData(topic, headers, bytes);
    }

    private Task WaitAsync(CancellationToken cancellationToken) =>
        host.Trial.IsOver ? Task.CompletedTask : Task.Delay(host.Trial.Random.UpToSeconds(0.1), host.Process.Time, cancellationToken);
}
