namespace Confluent.Kafka.SyncOverAsync;

/// <summary>Adapts an asynchronous serializer for use with Produce. Each call blocks the calling thread.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
public class SyncOverAsyncSerializer<T> : ISerializer<T>
{
    private readonly IAsyncSerializer<T> _serializer;

    /// <summary>Wraps an asynchronous serializer in a blocking one.</summary>
    public SyncOverAsyncSerializer(IAsyncSerializer<T> asyncSerializer) => _serializer = asyncSerializer;

    /// <inheritdoc/>
    public byte[] Serialize(T data, SerializationContext context) => Blocking.Run(() => _serializer.SerializeAsync(data, context));
}

/// <summary>Adapts an asynchronous deserializer for use with Consume. Each call blocks the calling thread.</summary>
/// <typeparam name="T">The type of the data.</typeparam>
public class SyncOverAsyncDeserializer<T> : IDeserializer<T>
{
    private readonly IAsyncDeserializer<T> _deserializer;

    /// <summary>Wraps an asynchronous deserializer in a blocking one.</summary>
    public SyncOverAsyncDeserializer(IAsyncDeserializer<T> asyncDeserializer) => _deserializer = asyncDeserializer;

    /// <inheritdoc/>
    public T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        var bytes = isNull ? null : data.ToArray();
        return Blocking.Run(() => _deserializer.DeserializeAsync(bytes, isNull, context));
    }
}

/// <summary>Extension methods for asynchronous serializers.</summary>
public static class SyncOverAsyncSerializerExtensionMethods
{
    /// <summary>Wraps an asynchronous serializer in a blocking one.</summary>
    public static ISerializer<T> AsSyncOverAsync<T>(this IAsyncSerializer<T> asyncSerializer) => new SyncOverAsyncSerializer<T>(asyncSerializer);
}

/// <summary>Extension methods for asynchronous deserializers.</summary>
public static class SyncOverAsyncDeserializerExtensionMethods
{
    /// <summary>Wraps an asynchronous deserializer in a blocking one.</summary>
    public static IDeserializer<T> AsSyncOverAsync<T>(this IAsyncDeserializer<T> asyncDeserializer) => new SyncOverAsyncDeserializer<T>(asyncDeserializer);
}
