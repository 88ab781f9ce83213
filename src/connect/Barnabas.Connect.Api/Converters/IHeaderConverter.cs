using Barnabas.Connect.Data;

namespace Barnabas.Connect.Converters;

/// <summary>Serializes and deserializes record headers. Each task has its own instance, and calls to it do not overlap.</summary>
public interface IHeaderConverter
{
    /// <summary>Called once before use, with the converter's settings without their prefix.</summary>
    void Configure(IReadOnlyDictionary<string, string> configs);

    /// <summary>Serializes a header value. Returns null for a null header.</summary>
    /// <exception cref="DataException">The value does not match its schema, or this converter does not support it.</exception>
    byte[]? FromConnectHeader(string topic, string key, Schema? schema, object? value);

    /// <summary>Deserializes a header value.</summary>
    /// <exception cref="DataException">The bytes are not in this converter's format.</exception>
    SchemaAndValue ToConnectHeader(string topic, string key, byte[]? bytes);
}
