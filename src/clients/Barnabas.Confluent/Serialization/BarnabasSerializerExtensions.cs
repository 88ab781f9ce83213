using Native = Barnabas.Client.Serialization;

namespace Confluent.Kafka;

/// <summary>Lets the builders accept the serializers and deserializers of Barnabas.Client and Barnabas.SchemaRegistry.</summary>
public static class BarnabasSerializerExtensions
{
    /// <summary>Sets the key serializer.</summary>
    public static ProducerBuilder<TKey, TValue> SetKeySerializer<TKey, TValue>(
        this ProducerBuilder<TKey, TValue> builder,
        Native.ISerializer<TKey> serializer
    ) => builder.SetKeySerializer(new SerializerAdapter<TKey>(serializer));

    /// <summary>Sets the value serializer.</summary>
    public static ProducerBuilder<TKey, TValue> SetValueSerializer<TKey, TValue>(
        this ProducerBuilder<TKey, TValue> builder,
        Native.ISerializer<TValue> serializer
    ) => builder.SetValueSerializer(new SerializerAdapter<TValue>(serializer));

    /// <summary>Sets the key serializer.</summary>
    public static DependentProducerBuilder<TKey, TValue> SetKeySerializer<TKey, TValue>(
        this DependentProducerBuilder<TKey, TValue> builder,
        Native.ISerializer<TKey> serializer
    ) => builder.SetKeySerializer(new SerializerAdapter<TKey>(serializer));

    /// <summary>Sets the value serializer.</summary>
    public static DependentProducerBuilder<TKey, TValue> SetValueSerializer<TKey, TValue>(
        this DependentProducerBuilder<TKey, TValue> builder,
        Native.ISerializer<TValue> serializer
    ) => builder.SetValueSerializer(new SerializerAdapter<TValue>(serializer));

    /// <summary>Sets the key deserializer.</summary>
    public static ConsumerBuilder<TKey, TValue> SetKeyDeserializer<TKey, TValue>(
        this ConsumerBuilder<TKey, TValue> builder,
        Native.IDeserializer<TKey> deserializer
    ) => builder.SetKeyDeserializer(new DeserializerAdapter<TKey>(deserializer));

    /// <summary>Sets the value deserializer.</summary>
    public static ConsumerBuilder<TKey, TValue> SetValueDeserializer<TKey, TValue>(
        this ConsumerBuilder<TKey, TValue> builder,
        Native.IDeserializer<TValue> deserializer
    ) => builder.SetValueDeserializer(new DeserializerAdapter<TValue>(deserializer));
}
