using System.Buffers;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Serialization;

/// <summary>
/// A serializer that may have to wait, for example for a schema registry. Producers call <see cref="SerializeAsync"/> once per record, and keep the order of
/// each topic's sends. Synchronous callers, such as Streams, call <c>Serialize</c>, which blocks by default. Implementations must be thread-safe.
/// </summary>
/// <typeparam name="T">The type of the data.</typeparam>
public interface IAsynchronousSerializer<in T> : ISerializer<T>
{
    /// <summary>Writes the bytes of <paramref name="data"/>. To produce a null, write nothing and return false.</summary>
    /// <param name="data">The key or value. Read it and any header values before the first await, because the application may then reuse them.</param>
    /// <param name="output">Receives the bytes. Valid until the task completes.</param>
    /// <param name="context">The topic, the headers, and whether the data is a key.</param>
    /// <param name="cancellationToken">Cancelled if the send is cancelled, aborted or exceeds <c>max.block.ms</c>.</param>
    /// <exception cref="SerializationException">The data cannot be serialized.</exception>
    ValueTask<bool> SerializeAsync(T data, IBufferWriter<byte> output, SerializationContext context, CancellationToken cancellationToken);

    /// <inheritdoc/>
    bool ISerializer<T>.Serialize(T data, IBufferWriter<byte> output, SerializationContext context)
    {
        return RunAsync().GetAwaiter().GetResult();

        async Task<bool> RunAsync()
        {
            OneThread.LeaveCallersContext();
            return await SerializeAsync(data, output, context, CancellationToken.None);
        }
    }
}
