using System.Buffers;
using System.Collections.Concurrent;
using Barnabas.Client.Serialization;

namespace Barnabas.Hosting.Producing;

/// <summary>
/// Serializes a value that is declared as <see cref="object"/>, a base class or an interface with the serializer that is registered for its runtime type. The
/// handler of that type then finds the format that its deserializer expects. Thread-safe.
/// </summary>
/// <param name="registered">The serializers of the related types.</param>
/// <param name="others">The serializer of all other values. Lazy, because a trimmed application may have none.</param>
internal class SubtypeSerializer<T>(Dictionary<Type, ISerializer<object?>> registered, Lazy<ISerializer<object?>> others) : ISerializer<T>
{
    private readonly ConcurrentDictionary<Type, ISerializer<object?>> _resolved = new();

    public bool Serialize(T data, IBufferWriter<byte> output, SerializationContext context) => For(data).Serialize(data, output, context);

    protected ISerializer<object?> For(T data) =>
        data is null ? others.Value : _resolved.GetOrAdd(data.GetType(), static (type, self) => self.Resolve(type), this);

    private ISerializer<object?> Resolve(Type type)
    {
        var matching = registered.Keys.Where(one => one.IsAssignableFrom(type)).ToList();
        return matching.FindAll(one => !matching.Exists(other => other != one && one.IsAssignableFrom(other))) switch
        {
            [] => others.Value,
            [var only] => registered[only],
            var several => throw new SerializationException(
                $"{type} has the serializers of {string.Join(" and ", several)}. Add a serializer for the type itself."
            ),
        };
    }
}

/// <summary>A separate type, because an asynchronous serializer takes the producer off its fast path.</summary>
internal sealed class AsynchronousSubtypeSerializer<T>(Dictionary<Type, ISerializer<object?>> registered, Lazy<ISerializer<object?>> others)
    : SubtypeSerializer<T>(registered, others),
        IAsynchronousSerializer<T>
{
    public ValueTask<bool> SerializeAsync(T data, IBufferWriter<byte> output, SerializationContext context, CancellationToken cancellationToken) =>
        For(data) is IAsynchronousSerializer<object?> waiting
            ? waiting.SerializeAsync(data, output, context, cancellationToken)
            : new(Serialize(data, output, context));
}
