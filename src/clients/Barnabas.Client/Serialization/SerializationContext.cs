using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Serialization;

/// <summary>The context passed to serializers and deserializers. Equality ignores <see cref="Headers"/>, so a context can be a dictionary key.</summary>
/// <param name="Topic">The topic the record goes to or comes from.</param>
/// <param name="IsKey">True for the key, false for the value.</param>
public readonly record struct SerializationContext(string Topic, bool IsKey)
{
    /// <summary>
    /// The record's headers, or null if the caller has none to offer, as in a state store. A serializer can add and remove headers; a deserializer must not.
    /// The list is valid only until the call completes.
    /// </summary>
    public IList<RecordHeader>? Headers { get; init; }

    /// <inheritdoc/>
    public bool Equals(SerializationContext other) => Topic == other.Topic && IsKey == other.IsKey;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, IsKey);

    private bool PrintMembers(StringBuilder builder)
    {
        builder.Append("Topic = ").Append(Topic).Append(", IsKey = ").Append(IsKey);
        return true;
    }
}
