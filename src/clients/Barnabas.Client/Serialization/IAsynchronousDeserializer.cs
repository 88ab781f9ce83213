using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Serialization;

/// <summary>
/// A deserializer that may have to wait, for example for a schema registry. Consumers call <see cref="DeserializeAsync"/> for one record at a time.
/// Synchronous callers, such as Streams, call <c>Deserialize</c>, which blocks by default. Implementations must be thread-safe.
/// </summary>
/// <typeparam name="T">The type of the data.</typeparam>
public interface IAsynchronousDeserializer<T> : IDeserializer<T>
{
    /// <summary>Deserializes the bytes. The result must not reference <paramref name="data"/>, because its memory is reused.</summary>
    /// <param name="data">The bytes; empty when <paramref name="isNull"/>. Valid until the task completes.</param>
    /// <param name="isNull">True when the record has no key or no value.</param>
    /// <param name="context">The topic, the headers, and whether the data is a key.</param>
    /// <param name="cancellationToken">Cancelled if the record is no longer needed, for example after a seek.</param>
    /// <exception cref="SerializationException">The bytes are invalid for this type.</exception>
    ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte> data, bool isNull, SerializationContext context, CancellationToken cancellationToken);

    /// <inheritdoc/>
    T IDeserializer<T>.Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        return RunAsync(data.ToArray()).GetAwaiter().GetResult();

        async Task<T> RunAsync(byte[] bytes)
        {
            OneThread.LeaveCallersContext();
            return await DeserializeAsync(bytes, isNull, context, CancellationToken.None);
        }
    }
}

/// <summary>A deserializer of Barnabas.SchemaRegistry. It reports all malformed data as <see cref="SerializationException"/>.</summary>
internal interface IRegistryDeserializer
{
    /// <summary>Serves consumers of a base type, because <see cref="IAsynchronousDeserializer{T}"/> is not covariant.</summary>
    ValueTask<object?> DeserializeObjectAsync(ReadOnlyMemory<byte> data, bool isNull, SerializationContext context, CancellationToken cancellationToken);
}

/// <summary>An exception of Barnabas.SchemaRegistry.</summary>
internal interface IRegistryError
{
    /// <summary>Whether the registry itself reported that a schema does not exist. Any other failure may be temporary.</summary>
    bool IsSchemaNotFound { get; }
}

/// <summary>Calls any deserializer without blocking.</summary>
internal static class DeserializerExtensions
{
    public static bool IsAsynchronous<T>(this IDeserializer<T> deserializer) => deserializer is IAsynchronousDeserializer<T> or IRegistryDeserializer;

    public static ValueTask<T> ReadAsync<T>(
        this IDeserializer<T> deserializer,
        ReadOnlyMemory<byte> data,
        bool isNull,
        SerializationContext context,
        CancellationToken cancellationToken
    )
    {
        return deserializer switch
        {
            IAsynchronousDeserializer<T> asynchronous => asynchronous.DeserializeAsync(data, isNull, context, cancellationToken),
            IRegistryDeserializer registry => CastAsync(registry.DeserializeObjectAsync(data, isNull, context, cancellationToken)),
            _ => new(deserializer.Deserialize(data.Span, isNull, context)),
        };

        static async ValueTask<T> CastAsync(ValueTask<object?> result) => (T)(await result)!;
    }
}
