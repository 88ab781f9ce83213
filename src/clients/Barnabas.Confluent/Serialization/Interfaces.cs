namespace Confluent.Kafka;

/// <summary>Serializes keys or values. An instance may be called concurrently.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
public interface ISerializer<T>
{
    /// <summary>Returns the serialized bytes, or null for a null key or value.</summary>
    byte[] Serialize(T data, SerializationContext context);
}

/// <summary>Serializes keys or values asynchronously.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
public interface IAsyncSerializer<T>
{
    /// <summary>Returns the serialized bytes, or null for a null key or value.</summary>
    Task<byte[]> SerializeAsync(T data, SerializationContext context);
}

/// <summary>Deserializes keys or values.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
public interface IDeserializer<T>
{
    /// <summary>Deserializes the bytes. Do not retain them, because their memory is reused.</summary>
    T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context);
}

/// <summary>Deserializes keys or values asynchronously.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
public interface IAsyncDeserializer<T>
{
    /// <summary>Deserializes the bytes.</summary>
    Task<T> DeserializeAsync(ReadOnlyMemory<byte> data, bool isNull, SerializationContext context);
}

/// <summary>The context passed to serializers and deserializers.</summary>
public readonly struct SerializationContext
{
    /// <summary>The context passed to serializers and deserializers.</summary>
    public SerializationContext(MessageComponentType component, string topic, Headers headers = null)
    {
        Component = component;
        Topic = topic;
        Headers = headers;
    }

    /// <summary>An empty context.</summary>
    public static SerializationContext Empty => default;

    /// <summary>Whether the data is the key or the value.</summary>
    public MessageComponentType Component { get; }

    /// <summary>The message's topic.</summary>
    public string Topic { get; }

    /// <summary>The message's headers; a serializer may add some.</summary>
    public Headers Headers { get; }
}
