using System.Buffers;
using Barnabas.Client.Serialization;

namespace Barnabas.Hosting.Producing;

/// <summary>
/// Serializes a value that is declared as <see cref="object"/>, a base class or an interface with the serializer that is registered for its runtime type. The
/// handler of that type then finds the format that its deserializer expects. Thread-safe.
/// </summary>
/// <param name="subtypes">The serializers of the registered subtypes.</param>
/// <param name="others">The serializer of all other values. Lazy, because a trimmed application may have none.</param>
internal class SubtypeSerializer<T>(Dictionary<Type, ISerializer<object?>> subtypes, Lazy<ISerializer<object?>> others) : ISerializer<T>
{
    public bool Serialize(T data, IBufferWriter<byte> output, SerializationContext context) => For(data).Serialize(data, output, context);

    protected ISerializer<object?> For(T data)
    {
        for (var type = data?.GetType(); type is not null; type = type.BaseType)
        {
            if (subtypes.TryGetValue(type, out var serializer))
                return serializer;
        }

        return others.Value;
    }
}

/// <summary>A separate type, because an asynchronous serializer takes the producer off its fast path.</summary>
internal sealed class AsynchronousSubtypeSerializer<T>(Dictionary<Type, ISerializer<object?>> subtypes, Lazy<ISerializer<object?>> others)
    : SubtypeSerializer<T>(subtypes, others),
        IAsynchronousSerializer<T>
{
    public ValueTask<bool> SerializeAsync(T data, IBufferWriter<byte> output, SerializationContext context, CancellationToken cancellationToken) =>
        For(data) is IAsynchronousSerializer<object?> waiting
            ? waiting.SerializeAsync(data, output, context, cancellationToken)
            : new(Serialize(data, output, context));
}
