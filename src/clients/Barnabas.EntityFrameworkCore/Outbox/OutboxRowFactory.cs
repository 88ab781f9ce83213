using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO.Hashing;
using System.Text;
using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Client.Telemetry;
using Barnabas.Hosting;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.EntityFrameworkCore.Outbox;

/// <summary>Converts records to outbox rows, and rejects those that a producer would reject without contacting a broker. Thread-safe.</summary>
internal sealed class OutboxRowFactory<TContext>(ClusterSettings cluster, IServiceProvider services)
{
    private readonly ConcurrentDictionary<Type, object> _serializers = new();
    private readonly TimeProvider _time = ClusterSettings.EnvironmentOf(services).Time;
    private readonly int _maxBytes = cluster.Producer(services).MaxRequestSizeBytes;

    public ClusterSettings Cluster => cluster;

    public async ValueTask<OutboxMessage> CreateAsync<TKey, TValue>(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(record.Topic, nameof(record));
        ArgumentOutOfRangeException.ThrowIfNegative(record.Partition ?? 0, nameof(record));
        ArgumentOutOfRangeException.ThrowIfNegative(record.Timestamp ?? 0, nameof(record));
        if (!TopicNameRules.IsValid(record.Topic))
            throw new KafkaException(ErrorCode.InvalidTopicException, $"The topic name '{record.Topic}' is invalid.");
        var raw = await RecordSerialization.SerializeAsync(record, SerializerOf<TKey>(), SerializerOf<TValue>(), cancellationToken);

        // The injected Random has too small a seed for IDs that must be unique across processes.
        var now = _time.GetUtcNow();
        var id = Guid.CreateVersion7(now);
        // A record that forwards the headers of a consumed record is a new message.
        IReadOnlyList<RecordHeader> headers = [.. (raw.Headers ?? []).Where(static header => header.Key != MessageHeaders.Id), MessageHeaders.IdHeader(id)];
        if (Activity.Current is { } activity)
            headers = TraceHeaders.With(headers, activity);

        var bytes = RecordSizes.EstimateBatchSizeUpperBound(raw.Key?.Length ?? -1, raw.Value?.Length ?? -1, headers);
        if (bytes > _maxBytes)
            throw new KafkaException(ErrorCode.MessageTooLarge, $"The record for {raw.Topic} has {bytes} bytes, and max.request.size is {_maxBytes}.");
        var encoded = MessageHeaders.Encode(headers);
        return new OutboxMessage
        {
            MessageId = id,
            Topic = raw.Topic,
            Partition = raw.Partition,
            Timestamp = raw.Timestamp ?? now.ToUnixTimeMilliseconds(),
            KeyHash = HashKey(raw, id),
            Size = (raw.Key?.Length ?? 0) + (raw.Value?.Length ?? 0) + encoded.Length,
            Key = raw.Key,
            Value = raw.Value,
            Headers = encoded,
        };
    }

    // A schema serializer caches its schema IDs, so each type keeps one.
    private ISerializer<T> SerializerOf<T>() => (ISerializer<T>)_serializers.GetOrAdd(typeof(T), _ => cluster.Serializers.SerializerOf<T>(services));

    // Records without a key are ordered by their partition. Without a partition they have no order, so a failure blocks no other record.
    private static long HashKey(in ProducerRecord<byte[]?, byte[]?> record, Guid id)
    {
        var key = record.Key ?? (record.Partition is { } partition ? Encoding.UTF8.GetBytes($"\0{partition}") : id.ToByteArray());
        return (long)XxHash3.HashToUInt64(key, seed: (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(record.Topic)));
    }
}
