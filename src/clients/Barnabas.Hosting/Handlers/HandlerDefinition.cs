using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Hosting.Dispatching;

namespace Barnabas.Hosting.Handlers;

/// <summary>A handler with its deserialized records, ready to be called.</summary>
internal delegate Task Invocation(IServiceProvider services, CancellationToken cancellationToken);

/// <summary>A registered handler without its type parameters.</summary>
/// <param name="Topics">The topics to subscribe to.</param>
/// <param name="Options">The handler's options.</param>
/// <param name="IsBatched">Whether the handler takes batches.</param>
/// <param name="Deserialize">Deserializes a call's records. The consumer reads bytes, so that the dead letter topic receives a record unchanged.</param>
internal sealed record HandlerDefinition(IReadOnlyList<string> Topics, HandlerOptions Options, bool IsBatched, Func<Call, Invocation> Deserialize)
{
    public string Name { get; } = string.Join(", ", Topics);

    private bool UsesRegistry { get; init; }

    public static HandlerDefinition ForRecords<TKey, TValue>(
        IReadOnlyList<string> topics,
        Func<ConsumeResult<TKey, TValue>, IServiceProvider, CancellationToken, Task> handle,
        HandlerOptions options,
        IDeserializer<TKey> keys,
        IDeserializer<TValue> values
    ) => new(topics, options, IsBatched: false, call =>
        {
            var record = Read(call.First.Record, keys, values);
            return (services, cancellationToken) => handle(record, services, cancellationToken);
        }) { UsesRegistry = DeserializationErrors.UsesRegistry(keys) || DeserializationErrors.UsesRegistry(values) };

    public static HandlerDefinition ForBatches<TKey, TValue>(
        IReadOnlyList<string> topics,
        Func<IReadOnlyList<ConsumeResult<TKey, TValue>>, IServiceProvider, CancellationToken, Task> handle,
        HandlerOptions options,
        IDeserializer<TKey> keys,
        IDeserializer<TValue> values
    ) => new(topics, options, IsBatched: true, call =>
        {
            var records = call.Records.Select(pending => Read(pending.Record, keys, values)).ToList();
            return (services, cancellationToken) => handle(records, services, cancellationToken);
        }) { UsesRegistry = DeserializationErrors.UsesRegistry(keys) || DeserializationErrors.UsesRegistry(values) };

    /// <summary>Classifies an exception of the handler or of a deserializer.</summary>
    public FailureKind Classify(Exception error, bool isDeserialization)
    {
        // Without a dead letter topic, giving up on malformed data would drop it. That takes an explicit option.
        var isMalformed = isDeserialization && Options.DeadLetterTopic is not null && DeserializationErrors.IsMalformed(error, UsesRegistry);
        return isMalformed || IsNonRetriable(error) ? FailureKind.NonRetriable : FailureKind.Retriable;
    }

    // Task.Wait and Task.Result wrap exceptions. If any of several can be retried, so can the record.
    private bool IsNonRetriable(Exception error) =>
        Options.NonRetriableExceptions.Any(type => type.IsInstanceOfType(error))
        || (error is AggregateException { InnerExceptions: { Count: > 0 } causes } && causes.All(IsNonRetriable));

    private static ConsumeResult<TKey, TValue> Read<TKey, TValue>(ConsumeResult<byte[]?, byte[]?> raw, IDeserializer<TKey> keys, IDeserializer<TValue> values)
    {
        var key = keys.Deserialize(raw.Key, raw.Key is null, new SerializationContext(raw.Topic, IsKey: true));
        var value = values.Deserialize(raw.Value, raw.Value is null, new SerializationContext(raw.Topic, IsKey: false));
        return ConsumeResult<TKey, TValue>.FromRaw(raw, key, value);
    }
}
