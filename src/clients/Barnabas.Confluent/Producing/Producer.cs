#nullable enable
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;

namespace Confluent.Kafka;

/// <summary>Serializes messages and creates typed delivery reports on top of a <see cref="SharedProducer"/>. Thread-safe.</summary>
internal sealed partial class Producer<TKey, TValue>(
    SharedProducer shared,
    bool ownsShared,
    ConfiguredSerializer<TKey> keys,
    ConfiguredSerializer<TValue> values
) : IProducer<TKey, TValue>
{
    private readonly ReportFields _fields = ReportFields.Of(shared.Settings["dotnet.producer.delivery.report.fields"]);

    public Handle Handle { get; } = new(shared.Settings, shared.Events, shared);

    public string Name => shared.Settings.Name;

    public int AddBrokers(string brokers) => shared.Events.Brokers.Add(brokers);

    public void SetSaslCredentials(string username, string password) => shared.Events.SetSaslCredentials(username, password);

    public Task<DeliveryResult<TKey, TValue>> ProduceAsync(string topic, Message<TKey, TValue> message, CancellationToken cancellationToken = default) =>
        ProduceAsync(new TopicPartition(topic, Partition.Any), message, cancellationToken);

    // Avoid a deadlock if the caller blocks on the task in a single-threaded synchronization context.
    public Task<DeliveryResult<TKey, TValue>> ProduceAsync(
        TopicPartition topicPartition,
        Message<TKey, TValue> message,
        CancellationToken cancellationToken = default
    ) =>
        Blocking.HasDefaultContext
            ? DeliverAsync(topicPartition, message, cancellationToken)
            : Blocking.Start(() => DeliverAsync(topicPartition, message, cancellationToken));

    private async Task<DeliveryResult<TKey, TValue>> DeliverAsync(
        TopicPartition topicPartition,
        Message<TKey, TValue> message,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(message);
        cancellationToken.ThrowIfCancellationRequested();
        var headers = HeadersOf(message);
        var key = keys.Async is null
            ? Serialize(keys, message.Key, topicPartition, message, headers, MessageComponentType.Key)
            : await SerializeAsync(keys.Async, message.Key, topicPartition, message, headers, MessageComponentType.Key);
        var value = values.Async is null
            ? Serialize(values, message.Value, topicPartition, message, headers, MessageComponentType.Value)
            : await SerializeAsync(values.Async, message.Value, topicPartition, message, headers, MessageComponentType.Value);
        if (MayWait)
            return await DeliverAfterSerializersAsync(topicPartition, message, headers, (key, value)).WaitAsync(cancellationToken);
        var size = SizeOf(key, value, headers);
        if (!shared.DeliveryReportsEnabled)
        {
            Send(topicPartition, message, headers, key, value, new SilentDelivery(size));
            return new DeliveryResult<TKey, TValue> { TopicPartitionOffset = new(topicPartition, Offset.Unset), Message = message };
        }
        var delivery = new AwaitedDelivery(size, Snapshot(topicPartition, message, headers), _fields);
        Send(topicPartition, message, headers, key, value, delivery);
        if (!cancellationToken.CanBeCanceled)
            return await delivery.Task;
        // Cancellation ends only the wait. The message is still sent.
        return await delivery.Task.WaitAsync(cancellationToken);
    }

    public void Produce(string topic, Message<TKey, TValue> message, Action<DeliveryReport<TKey, TValue>>? deliveryHandler = null) =>
        Produce(new TopicPartition(topic, Partition.Any), message, deliveryHandler);

    public void Produce(TopicPartition topicPartition, Message<TKey, TValue> message, Action<DeliveryReport<TKey, TValue>>? deliveryHandler = null)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (deliveryHandler is not null && !shared.DeliveryReportsEnabled)
            throw new InvalidOperationException("A delivery handler was passed, but dotnet.producer.enable.delivery.reports is false.");
        if (keys.Async is not null || values.Async is not null)
        {
            var error = new InvalidOperationException("Produce cannot use an IAsyncSerializer. Call ProduceAsync, or configure an ISerializer.");
            throw NotSerialized(error, topicPartition, message, keys.Async is null ? MessageComponentType.Value : MessageComponentType.Key);
        }
        var headers = HeadersOf(message);
        var key = Serialize(keys, message.Key, topicPartition, message, headers, MessageComponentType.Key);
        var value = Serialize(values, message.Value, topicPartition, message, headers, MessageComponentType.Value);
        if (MayWait)
        {
            ProduceAfterSerializers(topicPartition, message, headers, (key, value), deliveryHandler);
            return;
        }
        var size = SizeOf(key, value, headers);
        Delivery delivery = deliveryHandler is null
            ? new SilentDelivery(size)
            : new HandledDelivery(size, Snapshot(topicPartition, message, headers), _fields, deliveryHandler);
        Send(topicPartition, message, headers, key, value, delivery);
    }

    public int Poll(TimeSpan timeout) => shared.Poll(timeout);

    public int Flush(TimeSpan timeout) => shared.Flush(timeout);

    public void Flush(CancellationToken cancellationToken = default) => shared.Flush(cancellationToken);

    public void InitTransactions(TimeSpan timeout) => shared.InitTransactions(timeout);

    public void BeginTransaction() => shared.BeginTransaction();

    public void CommitTransaction(TimeSpan timeout) => shared.CommitTransaction(timeout);

    public void CommitTransaction() => shared.CommitTransaction(Timeout.InfiniteTimeSpan);

    public void AbortTransaction(TimeSpan timeout) => shared.AbortTransaction(timeout);

    public void AbortTransaction() => shared.AbortTransaction(Timeout.InfiniteTimeSpan);

    public void SendOffsetsToTransaction(IEnumerable<TopicPartitionOffset> offsets, IConsumerGroupMetadata groupMetadata, TimeSpan timeout) =>
        shared.SendOffsets(offsets, groupMetadata, timeout);

    public void Dispose()
    {
        if (ownsShared)
            shared.Dispose();
    }

    // Custom serializers may add headers. The built-in ones do not, so skip the allocation for them.
    private Headers? HeadersOf(Message<TKey, TValue> message) => message.Headers ?? (keys.IsCustom || values.IsCustom ? new Headers() : null);

    private void Send(TopicPartition partition, Message<TKey, TValue> message, Headers? headers, byte[]? key, byte[]? value, Delivery delivery)
    {
        if (message.Timestamp.Type != TimestampType.CreateTime && message.Timestamp != Timestamp.Default)
            throw new ArgumentException("The timestamp must be Timestamp.Default or have the type CreateTime.", nameof(message));
        var record = new ProducerRecord<byte[]?, byte[]?>(partition.Topic, key, value)
        {
            Partition = partition.Partition == Partition.Any ? null : partition.Partition.Value,
            Timestamp = message.Timestamp.Type == TimestampType.NotAvailable ? null : message.Timestamp.UnixTimestampMs,
            Headers = headers is null or { Count: 0 } ? null : NativeHeaders.Of(headers),
        };
        if (shared.Send(record, delivery) is { } error)
            throw new ProduceException<TKey, TValue>(error, Failed(partition, message));
    }

    private static int SizeOf(byte[]? key, byte[]? value, Headers? headers)
    {
        var size = (key?.Length ?? 0) + (value?.Length ?? 0);
        for (var i = 0; i < headers?.Count; i++)
            size += headers[i].Key.Length + (headers[i].GetValueBytes()?.Length ?? 0);
        return size;
    }

    private static DeliveryResult<TKey, TValue> Failed(TopicPartition partition, Message<TKey, TValue> message) =>
        new() { TopicPartitionOffset = new(partition, Offset.Unset), Message = message };

    private static byte[]? Serialize<T>(
        ConfiguredSerializer<T> by,
        T data,
        TopicPartition partition,
        Message<TKey, TValue> message,
        Headers? headers,
        MessageComponentType part
    )
    {
        try
        {
            return by.Waiting is null ? by.Sync!.Serialize(data, new SerializationContext(part, partition.Topic, headers)) : null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw NotSerialized(error, partition, message, part);
        }
    }

    private static async Task<byte[]?> SerializeAsync<T>(
        IAsyncSerializer<T> by,
        T data,
        TopicPartition partition,
        Message<TKey, TValue> message,
        Headers? headers,
        MessageComponentType part
    )
    {
        try
        {
            return await by.SerializeAsync(data, new SerializationContext(part, partition.Topic, headers));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw NotSerialized(error, partition, message, part);
        }
    }

    private static ProduceException<TKey, TValue> NotSerialized(
        Exception error,
        TopicPartition partition,
        Message<TKey, TValue> message,
        MessageComponentType part
    ) => new(part == MessageComponentType.Key ? ErrorCode.Local_KeySerialization : ErrorCode.Local_ValueSerialization, Failed(partition, message), error);

    // The application can reuse the message and its headers before the delivery report is created.
    private SentMessage Snapshot(TopicPartition partition, Message<TKey, TValue> message, Headers? headers)
    {
        Headers? copy = null;
        for (var i = 0; _fields.Headers && i < headers?.Count; i++)
            (copy ??= []).Add(headers[i].Key, (byte[]?)headers[i].GetValueBytes()?.Clone());
        return new(partition.Topic, _fields.Key ? message.Key : default!, _fields.Value ? message.Value : default!, copy);
    }

    private static TResult Fill<TResult>(TResult result, SentMessage message, ReportFields fields, DeliveryOutcome outcome, TimestampType timestampType)
        where TResult : DeliveryResult<TKey, TValue>
    {
        result.TopicPartitionOffset = new(message.Topic, outcome.Partition, outcome.Offset);
        result.Status = fields.Status || outcome.Error.IsError ? outcome.Status : PersistenceStatus.PossiblyPersisted;
        result.Message = new Message<TKey, TValue>
        {
            Key = message.Key,
            Value = message.Value,
            Timestamp = fields.Timestamp && outcome.Timestamp >= 0 ? new Timestamp(outcome.Timestamp, timestampType) : default,
            Headers = fields.Headers ? message.Headers ?? new Headers() : null,
        };
        return result;
    }

    private readonly record struct SentMessage(string Topic, TKey Key, TValue Value, Headers? Headers);

    private sealed class AwaitedDelivery(int size, SentMessage message, ReportFields fields) : Delivery(size)
    {
        private readonly TaskCompletionSource<DeliveryResult<TKey, TValue>> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<DeliveryResult<TKey, TValue>> Task => _completion.Task;

        public override bool CanRunInline => true;

        protected override void ReportOutcome(DeliveryOutcome outcome)
        {
            var result = Fill(new DeliveryResult<TKey, TValue>(), message, fields, outcome, TimestampType);
            if (outcome.Error.IsError)
                _completion.SetException(new ProduceException<TKey, TValue>(outcome.Error, result));
            else
                _completion.SetResult(result);
        }
    }

    private sealed class HandledDelivery(int size, SentMessage message, ReportFields fields, Action<DeliveryReport<TKey, TValue>> handler) : Delivery(size)
    {
        public override bool CanRunInline => false;

        protected override void ReportOutcome(DeliveryOutcome outcome) =>
            handler(Fill(new DeliveryReport<TKey, TValue> { Error = outcome.Error }, message, fields, outcome, TimestampType));
    }
}

/// <summary>Holds either a synchronous or an asynchronous serializer.</summary>
internal readonly record struct ConfiguredSerializer<T>(ISerializer<T>? Sync, IAsyncSerializer<T>? Async)
{
    /// <summary>Whether the application supplied the serializer.</summary>
    public bool IsCustom { get; } =
        Sync is SerializerAdapter<T> adapter
            ? adapter.Serializer.GetType().Assembly != typeof(ProducerOptions).Assembly && adapter.Serializer is not IAsynchronousSerializer<T>
            : Sync?.GetType().Assembly != typeof(Serializers).Assembly;

    /// <summary>The serializer, if it is an asynchronous one of Barnabas.Client. It runs after the others.</summary>
    public Barnabas.Client.Serialization.ISerializer<T>? Waiting { get; } = (Sync as SerializerAdapter<T>)?.Serializer as IAsynchronousSerializer<T>;

    /// <summary>Returns the configured serializer, or the default for the type.</summary>
    /// <exception cref="ArgumentNullException">No serializer is available.</exception>
    public static ConfiguredSerializer<T> Choose(ISerializer<T>? sync, IAsyncSerializer<T>? async, string part)
    {
        var chosen = new ConfiguredSerializer<T>(sync ?? (async is null ? Serializers.For<T>() : null), async);
        return chosen.Sync is null && async is null
            ? throw new ArgumentNullException(part, $"No {part} serializer is set, and there is no default for the type {typeof(T).Name}.")
            : chosen;
    }
}

/// <summary>The message fields to include in delivery reports.</summary>
internal sealed record ReportFields(bool Key, bool Value, bool Timestamp, bool Headers, bool Status)
{
    /// <exception cref="ArgumentException">A field name is unknown.</exception>
    public static ReportFields Of(string? text)
    {
        if (text is null or "all")
            return new(true, true, true, true, true);
        var names = text == "none" ? [] : text.Replace(" ", "", StringComparison.Ordinal).Split(',');
        if (names.FirstOrDefault(name => name is not ("key" or "value" or "timestamp" or "headers" or "status")) is { } unknown)
            throw new ArgumentException($"Unknown delivery report field '{unknown}'.");
        return new(names.Contains("key"), names.Contains("value"), names.Contains("timestamp"), names.Contains("headers"), names.Contains("status"));
    }
}
