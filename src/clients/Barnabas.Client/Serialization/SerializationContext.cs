namespace Barnabas.Client.Serialization;

/// <summary>The context passed to serializers and deserializers.</summary>
/// <param name="Topic">The topic the record goes to or comes from.</param>
/// <param name="IsKey">True for the key, false for the value.</param>
public readonly record struct SerializationContext(string Topic, bool IsKey);
