using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Converters;

/// <summary>
/// A converter that performs I/O, such as a schema registry request. It implements <see cref="IConverter.Configure"/> and the two asynchronous methods.
/// The synchronous methods block on the asynchronous ones.
/// </summary>
public interface IAsyncConverter : IConverter
{
    abstract ValueTask<byte[]?> IConverter.FromConnectDataAsync(
        string topic,
        ConnectHeaders headers,
        Schema? schema,
        object? value,
        CancellationToken cancellationToken
    );

    abstract ValueTask<SchemaAndValue> IConverter.ToConnectDataAsync(string topic, ConnectHeaders headers, byte[]? bytes, CancellationToken cancellationToken);

    byte[]? IConverter.FromConnectData(string topic, ConnectHeaders headers, Schema? schema, object? value) =>
        FromConnectDataAsync(topic, headers, schema, value, CancellationToken.None).AsTask().GetAwaiter().GetResult();

    SchemaAndValue IConverter.ToConnectData(string topic, ConnectHeaders headers, byte[]? bytes) =>
        ToConnectDataAsync(topic, headers, bytes, CancellationToken.None).AsTask().GetAwaiter().GetResult();
}
