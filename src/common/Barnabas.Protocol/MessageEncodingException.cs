namespace Barnabas.Protocol;

/// <summary>A value cannot be encoded: null in a non-nullable field, or a string too long for its length prefix.</summary>
public sealed class MessageEncodingException(string message) : Exception(message)
{
    internal static MessageEncodingException ForNull(string field) => new($"field {field} is null, but is not nullable in this version");

    internal static MessageEncodingException ForLongString(string field, int length) => new($"'{field}' field is too long to be serialized: {length} bytes");
}
