using System.Buffers;
using Barnabas.Client.Serialization;
using Barnabas.Hosting.Producing;

namespace Barnabas.Hosting;

/// <summary>
/// The serializers and deserializers that are registered for a cluster. Changed only while services are registered. Pass the root services to its methods, and
/// keep their results, which have their own schema caches.
/// </summary>
internal sealed class ClusterSerializers
{
    private readonly Dictionary<Type, (Delegate Create, Func<IServiceProvider, ISerializer<object?>> CreateUntyped)> _serializers = [];
    private readonly Dictionary<Type, Delegate> _deserializers = [];

    public void Add<T>(Func<IServiceProvider, ISerializer<T>> create) => _serializers[typeof(T)] = (create, services => Untyped(create(services)));

    public void Add<T>(Func<IServiceProvider, IDeserializer<T>> create) => _deserializers[typeof(T)] = create;

    public bool Contains(Type type) => _serializers.ContainsKey(type) || _deserializers.ContainsKey(type);

    /// <summary>The registered serializer of each value's runtime type, or else of <typeparamref name="T"/>, or else the default one.</summary>
    public ISerializer<T> SerializerOf<T>(IServiceProvider services)
    {
        var own = ((Func<IServiceProvider, ISerializer<T>>?)_serializers.GetValueOrDefault(typeof(T)).Create)?.Invoke(services);
        var subtypes = _serializers
            .Where(static entry => entry.Key != typeof(T) && typeof(T).IsAssignableFrom(entry.Key))
            .ToDictionary(static entry => entry.Key, entry => entry.Value.CreateUntyped(services));
        if (subtypes.Count == 0)
            return own ?? Serializers.For<T>();
        var others = new Lazy<ISerializer<object?>>(() => Untyped(own ?? Serializers.For<T>()));
        return own is IAsynchronousSerializer<T> || subtypes.Values.Any(static one => one is IAsynchronousSerializer<object?>)
            ? new AsynchronousSubtypeSerializer<T>(subtypes, others)
            : new SubtypeSerializer<T>(subtypes, others);
    }

    /// <summary>The registered deserializer of a type, or else the default one.</summary>
    public IDeserializer<T> DeserializerOf<T>(IServiceProvider services) =>
        ((Func<IServiceProvider, IDeserializer<T>>?)_deserializers.GetValueOrDefault(typeof(T)))?.Invoke(services) ?? Deserializers.For<T>();

    private static ISerializer<object?> Untyped<T>(ISerializer<T> typed) =>
        typed is IAsynchronousSerializer<T> waiting ? new AsynchronousCast<T>(waiting) : new Cast<T>(typed);

    private sealed class Cast<T>(ISerializer<T> typed) : ISerializer<object?>
    {
        public bool Serialize(object? data, IBufferWriter<byte> output, SerializationContext context) => typed.Serialize((T)data!, output, context);
    }

    private sealed class AsynchronousCast<T>(IAsynchronousSerializer<T> typed) : IAsynchronousSerializer<object?>
    {
        public bool Serialize(object? data, IBufferWriter<byte> output, SerializationContext context) => typed.Serialize((T)data!, output, context);

        public ValueTask<bool> SerializeAsync(object? data, IBufferWriter<byte> output, SerializationContext context, CancellationToken cancellationToken) =>
            typed.SerializeAsync((T)data!, output, context, cancellationToken);
    }
}
