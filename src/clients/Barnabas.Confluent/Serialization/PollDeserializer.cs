#nullable enable
using Barnabas.Client.Serialization;
using Native = Barnabas.Client.Serialization;

namespace Confluent.Kafka;

/// <summary>The result of a deserializer that ran inside a poll.</summary>
internal sealed record Deserialized(object? Value, Exception? Error);

/// <summary>
/// Runs an asynchronous deserializer inside the underlying client's poll, so that waiting for it honors the timeout and the token of Consume. The bytes are
/// copied, because a message that waits outlives the blocks of <see cref="FetchedMessages"/>.
/// </summary>
/// <param name="deserializer">The asynchronous deserializer, or null to copy the bytes only.</param>
internal sealed class PollDeserializer<T>(Native.IDeserializer<T>? deserializer) : IAsynchronousDeserializer<MessageBytes>
{
    public async ValueTask<MessageBytes> DeserializeAsync(
        ReadOnlyMemory<byte> data,
        bool isNull,
        Native.SerializationContext context,
        CancellationToken cancellationToken
    )
    {
        var bytes = new MessageBytes(data.ToArray(), isNull);
        if (deserializer is null)
            return bytes;
        try
        {
            return bytes with { Result = new(await deserializer.ReadAsync(data, isNull, context, cancellationToken), null) };
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return bytes with { Result = new(null, error) };
        }
    }
}

/// <summary>The deserializers that the underlying consumer calls.</summary>
internal sealed record PollDeserializers(Native.IDeserializer<MessageBytes> Keys, Native.IDeserializer<MessageBytes> Values)
{
    /// <summary>Returns null if neither deserializer is asynchronous.</summary>
    public static PollDeserializers? For<TKey, TValue>(IDeserializer<TKey> keys, IDeserializer<TValue> values) =>
        (AsynchronousOf(keys), AsynchronousOf(values)) is var (key, value) && (key is not null || value is not null)
            ? new(new PollDeserializer<TKey>(key), new PollDeserializer<TValue>(value))
            : null;

    private static Native.IDeserializer<T>? AsynchronousOf<T>(IDeserializer<T> configured) =>
        configured is DeserializerAdapter<T> { Deserializer: var native } && native.IsAsynchronous() ? native : null;
}
