using System.Diagnostics;
using System.Globalization;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consumer;

/// <summary>A consumed record.</summary>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public readonly struct ConsumeResult<TKey, TValue>
{
    private readonly TKey _key;
    private readonly TValue _value;

    internal ConsumeResult(
        TopicPartition partition,
        in RecordView record,
        TimestampType timestampType,
        int leaderEpoch,
        TKey key,
        TValue value,
        RecordDeserializationException? error
    )
    {
        TopicPartition = partition;
        Offset = record.Offset;
        Timestamp = record.Timestamp;
        TimestampType = timestampType;
        LeaderEpoch = leaderEpoch;
        KeySizeInBytes = record.KeySizeInBytes;
        ValueSizeInBytes = record.ValueSizeInBytes;
        Headers = record.HeaderCount == 0 ? [] : record.Headers.ToArray();
        _key = key;
        _value = value;
        Error = error;
    }

    /// <summary>A record as a consumer would return it, for tests.</summary>
    public ConsumeResult(TopicPartition partition, long offset, TKey key, TValue value, long timestamp = -1, IReadOnlyList<RecordHeader>? headers = null)
    {
        TopicPartition = partition;
        Offset = offset;
        Timestamp = timestamp;
        LeaderEpoch = -1;
        (KeySizeInBytes, ValueSizeInBytes) = (-1, -1);
        Headers = headers ?? [];
        _key = key;
        _value = value;
    }

    private ConsumeResult(in ConsumeResult<byte[]?, byte[]?> raw, TKey key, TValue value)
        : this(raw.TopicPartition, raw.Offset, key, value, raw.Timestamp, raw.Headers) =>
        (TimestampType, LeaderEpoch, KeySizeInBytes, ValueSizeInBytes, TopicId) = (
            raw.TimestampType,
            raw.LeaderEpoch,
            raw.KeySizeInBytes,
            raw.ValueSizeInBytes,
            raw.TopicId
        );

    /// <summary>The record's topic and partition.</summary>
    public TopicPartition TopicPartition { get; }

    /// <summary>The topic.</summary>
    public string Topic => TopicPartition.Topic;

    /// <summary>The partition's number.</summary>
    public int Partition => TopicPartition.Partition;

    /// <summary>The record's offset.</summary>
    public long Offset { get; }

    /// <summary>The timestamp in Unix epoch milliseconds, or -1.</summary>
    public long Timestamp { get; }

    /// <summary>Whether the producer or the broker set the timestamp.</summary>
    public TimestampType TimestampType { get; private init; }

    /// <summary>The record's leader epoch, or -1 if unknown.</summary>
    public int LeaderEpoch { get; }

    /// <summary>The serialized key size, or -1 for a null key.</summary>
    public int KeySizeInBytes { get; private init; }

    /// <summary>The serialized value size, or -1 for a null value.</summary>
    public int ValueSizeInBytes { get; private init; }

    /// <summary>The record headers, in order.</summary>
    public IReadOnlyList<RecordHeader> Headers { get; }

    /// <summary>The key or value deserialization error, or null on success.</summary>
    public RecordDeserializationException? Error { get; private init; }

    /// <summary>The ID of the topic that the record was read from, so that its offset is not committed to a re-created topic. Zero if it is unknown.</summary>
    internal Uuid TopicId { get; init; }

    /// <summary>The key.</summary>
    /// <exception cref="RecordDeserializationException">Deserialization failed.</exception>
    public TKey Key => Error is null ? _key : throw Error;

    /// <summary>The value.</summary>
    /// <exception cref="RecordDeserializationException">Deserialization failed.</exception>
    public TValue Value => Error is null ? _value : throw Error;

    /// <summary>
    /// Starts a processing span as a child of the record's producer span, with its baggage. It is the current activity until disposed.
    /// Returns null if there are no listeners.
    /// </summary>
    /// <param name="groupId">The consumer group to tag the span with.</param>
    public Activity? StartActivity(string? groupId = null) => StartActivity(ClientTelemetry.Source, groupId);

    /// <summary>Combines the metadata of a record that was read as bytes with its deserialized key and value.</summary>
    internal static ConsumeResult<TKey, TValue> FromRaw(
        in ConsumeResult<byte[]?, byte[]?> raw,
        TKey key,
        TValue value,
        RecordDeserializationException? error = null
    ) => new(raw, key, value) { Error = error };

    /// <summary>The same key and value at another position.</summary>
    internal ConsumeResult<TKey, TValue> At(TopicPartition partition, long offset, long timestamp, IReadOnlyList<RecordHeader> headers) =>
        new(partition, offset, _key, _value, timestamp, headers)
        {
            TimestampType = TimestampType,
            KeySizeInBytes = KeySizeInBytes,
            ValueSizeInBytes = ValueSizeInBytes,
        };

    internal Activity? StartActivity(ActivitySource source, string? groupId)
    {
        if (!source.HasListeners())
            return null;
        var links = Activity.Current is { } current ? new[] { new ActivityLink(current.Context) } : null;
        var activity = source.StartActivity($"process {Topic}", ActivityKind.Consumer, TraceHeaders.Read(Headers), links: links);
        if (activity is not null)
            TraceHeaders.RestoreBaggage(Headers, activity);
        if (activity is not { IsAllDataRequested: true })
            return activity;
        activity
            .SetTag("messaging.system", "kafka")
            .SetTag("messaging.operation.name", "process")
            .SetTag("messaging.operation.type", "process")
            .SetTag("messaging.destination.name", Topic)
            .SetTag("messaging.destination.partition.id", Partition.ToString(CultureInfo.InvariantCulture))
            .SetTag("messaging.kafka.offset", Offset);
        if (groupId is not null)
            activity.SetTag("messaging.consumer.group.name", groupId);
        if (_key is string key)
            activity.SetTag("messaging.kafka.message.key", key);
        return activity;
    }
}
