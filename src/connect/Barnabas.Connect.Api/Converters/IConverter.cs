using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Converters;

/// <summary>
/// Serializes and deserializes record keys or values. Each task has its own instance, and calls to it do not overlap. A converter that implements
/// <see cref="IDisposable"/> or <see cref="IAsyncDisposable"/> is disposed when its task ends. A converter that performs I/O should implement
/// <see cref="IAsyncConverter"/>.
/// </summary>
public interface IConverter
{
    /// <summary>Called once before use, with the converter's settings without their prefix.</summary>
    /// <exception cref="Barnabas.Configuration.ConfigException">A value is not valid.</exception>
    void Configure(IReadOnlyDictionary<string, string> configs, bool isKey);

    /// <summary>Serializes a value; returns null for a null key or a tombstone. <paramref name="headers"/> are the source record's headers.</summary>
    /// <exception cref="DataException">The value does not match its schema, or this converter does not support it.</exception>
    byte[]? FromConnectData(string topic, ConnectHeaders headers, Schema? schema, object? value);

    /// <summary>Deserializes a value. <paramref name="headers"/> are the Kafka record's unconverted headers: each value is a byte array or null.</summary>
    /// <exception cref="DataException">The bytes are not in this converter's format.</exception>
    SchemaAndValue ToConnectData(string topic, ConnectHeaders headers, byte[]? bytes);

    /// <summary>The method that the worker calls to serialize. Calls <see cref="FromConnectData"/> by default.</summary>
    /// <remarks>The token is cancelled when the task stops. The record is then neither skipped nor committed.</remarks>
    /// <exception cref="Errors.RetriableException">An outage. The worker retries the call, and never skips the record.</exception>
    ValueTask<byte[]?> FromConnectDataAsync(string topic, ConnectHeaders headers, Schema? schema, object? value, CancellationToken cancellationToken) =>
        new(FromConnectData(topic, headers, schema, value));

    /// <summary>The method that the worker calls to deserialize. Calls <see cref="ToConnectData"/> by default.</summary>
    /// <remarks>The token is cancelled when the task stops. The record is then neither skipped nor committed.</remarks>
    /// <exception cref="Errors.RetriableException">An outage. The worker retries the call, and never skips the record.</exception>
    ValueTask<SchemaAndValue> ToConnectDataAsync(string topic, ConnectHeaders headers, byte[]? bytes, CancellationToken cancellationToken) =>
        new(ToConnectData(topic, headers, bytes));
}
