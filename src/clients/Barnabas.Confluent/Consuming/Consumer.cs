#nullable enable
using System.Runtime.ExceptionServices;
using Barnabas.Protocol.Records;

namespace Confluent.Kafka;

/// <summary>Deserializes the messages of a <see cref="ByteConsumer"/>. Thread-safe.</summary>
internal sealed class Consumer<TKey, TValue>(ByteConsumer bytes, IDeserializer<TKey> keys, IDeserializer<TValue> values) : IConsumer<TKey, TValue>
{
    private readonly ResultFields _fields = ResultFields.Of(bytes.Settings["dotnet.consumer.consume.result.fields"]);

    public Handle Handle { get; } = new(bytes.Settings, bytes.Events);

    public string Name => bytes.Settings.Name;

    public string MemberId => bytes.MemberId;

    public List<TopicPartition> Assignment => bytes.Assignment;

    public List<string> Subscription => bytes.Subscription;

    public IConsumerGroupMetadata ConsumerGroupMetadata => bytes.GroupMetadata;

    public int AddBrokers(string brokers) => bytes.Events.Brokers.Add(brokers);

    public void SetSaslCredentials(string username, string password) => bytes.Events.SetSaslCredentials(username, password);

    public ConsumeResult<TKey, TValue>? Consume(int millisecondsTimeout) => Consume(TimeSpan.FromMilliseconds(millisecondsTimeout));

    public ConsumeResult<TKey, TValue>? Consume(TimeSpan timeout) => bytes.TryNext(timeout, CancellationToken.None, out var next) ? Result(next) : null;

    public ConsumeResult<TKey, TValue> Consume(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (bytes.TryNext(Timeout.InfiniteTimeSpan, cancellationToken, out var next))
                return Result(next);
        }
    }

    public void Subscribe(IEnumerable<string> topics) => bytes.Subscribe(topics);

    public void Subscribe(string topic) => bytes.Subscribe([topic]);

    public void Unsubscribe() => bytes.Unsubscribe();

    public void Assign(TopicPartition partition) => Assign([partition]);

    public void Assign(TopicPartitionOffset partition) => Assign([partition]);

    public void Assign(IEnumerable<TopicPartitionOffset> partitions) => bytes.Assign(partitions);

    public void Assign(IEnumerable<TopicPartition> partitions) => bytes.Assign(partitions.Select(FromCommitted));

    public void IncrementalAssign(IEnumerable<TopicPartitionOffset> partitions) => bytes.IncrementalAssign(partitions);

    public void IncrementalAssign(IEnumerable<TopicPartition> partitions) => bytes.IncrementalAssign(partitions.Select(FromCommitted));

    public void IncrementalUnassign(IEnumerable<TopicPartition> partitions) => bytes.IncrementalUnassign(partitions);

    public void Unassign() => bytes.Assign([]);

    public void StoreOffset(ConsumeResult<TKey, TValue> result) => bytes.Store(After(result), result.TopicId);

    public void StoreOffset(TopicPartitionOffset offset) => bytes.Store(offset);

    public List<TopicPartitionOffset> Commit() => bytes.Commit();

    public void Commit(IEnumerable<TopicPartitionOffset> offsets) => bytes.Commit(offsets);

    public void Commit(ConsumeResult<TKey, TValue> result) => bytes.Commit([After(result)], result.TopicId);

    public void Seek(TopicPartitionOffset tpo) => bytes.Seek(tpo);

    public void Pause(IEnumerable<TopicPartition> partitions) => bytes.Pause(partitions);

    public void Resume(IEnumerable<TopicPartition> partitions) => bytes.Resume(partitions);

    public List<TopicPartitionOffset> Committed(TimeSpan timeout) => bytes.Committed(bytes.Assignment, timeout);

    public List<TopicPartitionOffset> Committed(IEnumerable<TopicPartition> partitions, TimeSpan timeout) => bytes.Committed(partitions, timeout);

    public Offset Position(TopicPartition partition) => PositionOf(partition).Offset;

    public TopicPartitionOffset PositionOf(TopicPartition partition) => bytes.Position(partition);

    public List<TopicPartitionOffset> OffsetsForTimes(IEnumerable<TopicPartitionTimestamp> timestampsToSearch, TimeSpan timeout) =>
        bytes.OffsetsForTimes(timestampsToSearch, timeout);

    public WatermarkOffsets GetWatermarkOffsets(TopicPartition topicPartition) => bytes.Watermarks(topicPartition);

    public WatermarkOffsets QueryWatermarkOffsets(TopicPartition topicPartition, TimeSpan timeout) => bytes.QueryWatermarks(topicPartition, timeout);

    public void Close() => bytes.Close();

    public void Dispose() => bytes.Dispose();

    private static TopicPartitionOffset FromCommitted(TopicPartition partition) => new(partition, Offset.Unset);

    private static TopicPartitionOffset After(ConsumeResult<TKey, TValue> result) =>
        result.Message is null
            ? throw new InvalidOperationException("A partition EOF result has no message and no offset to commit.")
            : new TopicPartitionOffset(result.TopicPartition, result.Offset + 1, result.LeaderEpoch);

    private ConsumeResult<TKey, TValue> Result(in Fetched next)
    {
        if (next.End is { } end)
            return new ConsumeResult<TKey, TValue> { TopicPartitionOffset = end, IsPartitionEOF = true };
        var message = next.Message;
        var headers = _fields.Headers ? NativeHeaders.ToHeaders(message.Headers) : null;
        var timestamp = _fields.Timestamp ? new Timestamp(message.Timestamp, TypeOf(message.TimestampType)) : default;
        var part = ErrorCode.Local_KeyDeserialization;
        try
        {
            var key = Deserialize(keys, message.Key, new(MessageComponentType.Key, message.Topic, headers), message.Headers);
            part = ErrorCode.Local_ValueDeserialization;
            var value = Deserialize(values, message.Value, new(MessageComponentType.Value, message.Topic, headers), message.Headers);
            return Place(
                new Message<TKey, TValue>
                {
                    Key = key,
                    Value = value,
                    Timestamp = timestamp,
                    Headers = headers,
                },
                next
            );
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var stored = new Message<byte[], byte[]>
            {
                Key = message.Key.ToArray()!,
                Value = message.Value.ToArray()!,
                Timestamp = timestamp,
                Headers = headers,
            };
            throw new ConsumeException(Place(stored, next), part, error);
        }
    }

    private ConsumeResult<TK, TV> Place<TK, TV>(Message<TK, TV> message, in Fetched at) =>
        new()
        {
            Topic = _fields.Topic ? at.Message.Topic : null,
            TopicId = at.TopicId,
            Partition = at.Message.Partition,
            Offset = at.Message.Offset,
            LeaderEpoch = at.Message.LeaderEpoch < 0 ? null : at.Message.LeaderEpoch,
            Message = message,
        };

    private static T Deserialize<T>(IDeserializer<T> deserializer, in MessageBytes data, SerializationContext context, IReadOnlyList<RecordHeader> stored)
    {
        if (data.Result is { } result)
        {
            if (result.Error is not null)
                ExceptionDispatchInfo.Throw(result.Error);
            return (T)result.Value!;
        }
        return deserializer is DeserializerAdapter<T> adapter
            ? adapter.Deserialize(data.Bytes.Span, data.IsNull, context, (RecordHeader[])stored)
            : deserializer.Deserialize(data.Bytes.Span, data.IsNull, context);
    }

    private static TimestampType TypeOf(Barnabas.Protocol.Records.TimestampType type) =>
        type switch
        {
            Barnabas.Protocol.Records.TimestampType.CreateTime => TimestampType.CreateTime,
            Barnabas.Protocol.Records.TimestampType.LogAppendTime => TimestampType.LogAppendTime,
            _ => TimestampType.NotAvailable,
        };
}

/// <summary>The message fields that Consume returns.</summary>
internal sealed record ResultFields(bool Headers, bool Timestamp, bool Topic)
{
    /// <exception cref="ArgumentException">A field name is unknown.</exception>
    public static ResultFields Of(string? text)
    {
        if (text is null or "all")
            return new(true, true, true);
        var names = text == "none" ? [] : text.Replace(" ", "", StringComparison.Ordinal).Split(',');
        if (names.FirstOrDefault(name => name is not ("headers" or "timestamp" or "topic")) is { } unknown)
            throw new ArgumentException($"Unknown consume result field '{unknown}'.");
        return new(names.Contains("headers"), names.Contains("timestamp"), names.Contains("topic"));
    }
}
