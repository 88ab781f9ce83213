using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Protocol;

/// <summary>The received bytes violate the protocol. The connection can no longer be used.</summary>
public sealed class MalformedMessageException(string message) : Exception(message)
{
    [DoesNotReturn]
    internal static void ThrowTooShort(int needed, int remaining) =>
        throw new MalformedMessageException($"Needed {needed} more bytes, but there are only {remaining} bytes remaining.");

    [DoesNotReturn]
    internal static void ThrowNull(string field) => throw new MalformedMessageException($"non-nullable field {field} was serialized as null");

    [DoesNotReturn]
    internal static void ThrowLength(string field, long length) => throw new MalformedMessageException($"field {field} had invalid length {length}");

    [DoesNotReturn]
    internal static void ThrowCount(string field, int count, int remaining) =>
        throw new MalformedMessageException($"Tried to allocate a collection {field} of size {count}, but there are only {remaining} bytes remaining.");

    [DoesNotReturn]
    internal static void ThrowVarint(string kind) => throw new MalformedMessageException($"{kind} is too long");

    [DoesNotReturn]
    internal static void ThrowTags(uint count, string limit) => throw new MalformedMessageException($"The tagged field count {count} is more than {limit}");

    [DoesNotReturn]
    internal static void ThrowTagSize(int tag, int difference) =>
        throw new MalformedMessageException($"Tagged field {tag} differs from its declared size by {difference} bytes");
}
