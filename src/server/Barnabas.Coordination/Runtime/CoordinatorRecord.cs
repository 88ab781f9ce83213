using Barnabas.Protocol;

namespace Barnabas.Coordination.Runtime;

/// <summary>A coordinator log record in deserialized form. Must not be modified after an operation returns it.</summary>
/// <param name="Key">The key message.</param>
/// <param name="Value">The value message, or null for a tombstone.</param>
/// <param name="ValueVersion">The version the value is written at; ignored for a tombstone.</param>
public sealed record CoordinatorRecord(ICoordinatorKey Key, ICoordinatorValue? Value, short ValueVersion)
{
    /// <summary>The record type, which prefixes the serialized key.</summary>
    public short Type => Key.RecordType;

    /// <summary>A record that deletes <paramref name="key"/>.</summary>
    public static CoordinatorRecord Tombstone(ICoordinatorKey key) => new(key, null, 0);
}
