using Barnabas.Protocol;

namespace Barnabas.Coordination.Runtime;

/// <summary>Deserializes coordinator log records. Serialization does not depend on the record types.</summary>
public interface ICoordinatorRecordSerde
{
    /// <summary>Reads one record.</summary>
    /// <param name="key">The serialized key, prefixed with the record type.</param>
    /// <param name="value">The serialized value, prefixed with its version, or null for a tombstone.</param>
    /// <returns>The record, or null if its type is unknown to this version of the software.</returns>
    /// <exception cref="MalformedMessageException">The data does not match the record type's schema.</exception>
    CoordinatorRecord? Deserialize(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value);
}
