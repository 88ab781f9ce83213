using System.Buffers;
using Barnabas.Client.Serialization;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Nodes;

/// <summary>Where the records of some topics enter a task.</summary>
internal interface ISource
{
    /// <returns>The record's time; negative where it was skipped.</returns>
    long Receive(in InputRecord raw);

    /// <summary>The record with the time that it will have.</summary>
    InputRecord WithExtractedTime(in InputRecord raw);
}

/// <summary>Reads the bytes of topics.</summary>
internal sealed class SourceNode<TKey, TValue>(string name, Serde<TKey> keys, Serde<TValue> values, Func<TKey, TValue, long, long>? timeOf = null)
    : Node<TKey, TValue>(name), ISource
{
    public long Receive(in InputRecord raw)
    {
        Record<TKey, TValue> record;
        try
        {
            record = Read(raw);
        }
        catch (Exception error)
        {
            if (!Task.GoesOnAfter(error, FailureStage.Deserialization, Name)) throw;
            return -1;
        }
        Task.GoOnFrom(record.Timestamp);
        if (record.Timestamp >= 0) Forward(record);
        else Task.Drop(DropReason.NoTimestamp);
        return record.Timestamp;
    }

    public InputRecord WithExtractedTime(in InputRecord raw)
    {
        try
        {
            return timeOf is null ? raw : raw with { Timestamp = Read(raw).Timestamp, IsTimeExtracted = true };
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // It fails again when its turn comes, and is reported then.
            return raw;
        }
    }

    private Record<TKey, TValue> Read(in InputRecord raw)
    {
        // A type without null is not asked for one.
        var key = raw.Key.IsThere ? keys.Deserializer.Deserialize(raw.Key.Span, isNull: false, new(raw.Topic, IsKey: true)) : default!;
        var value = raw.Value.IsThere ? values.Deserializer.Deserialize(raw.Value.Span, isNull: false, new(raw.Topic, IsKey: false)) : default!;
        if (timeOf is null && raw.Timestamp < 0) throw WithoutTimestamp(raw);
        var time = timeOf is null || raw.IsTimeExtracted ? raw.Timestamp : timeOf(key, value, raw.Timestamp);
        return new(key, value, time, raw.Headers, !raw.Key.IsThere, !raw.Value.IsThere);
    }

    private static SerializationException WithoutTimestamp(in InputRecord raw) =>
        new($"Record {raw.TopicPartition}@{raw.Offset} has no timestamp: give its source a TimestampExtractor.");
}

/// <summary>What chooses a record's partition, once it is known how many there are; null to find it by the key.</summary>
internal delegate Func<int, int>? RecordPartitioner<TKey, TValue>(Record<TKey, TValue> record, LentBytes key);

/// <summary>Writes records into a topic, by the task's collector.</summary>
/// <param name="name">Its name.</param>
/// <param name="topicOf">The topic, as the cluster knows it.</param>
/// <param name="keys">The bytes of keys.</param>
/// <param name="values">The bytes of values.</param>
/// <param name="partitioner">Chooses partitions; null to find them by the keys.</param>
internal sealed class SinkNode<TKey, TValue>(
    string name, Func<Record<TKey, TValue>, string> topicOf, Serde<TKey> keys, Serde<TValue> values,
    RecordPartitioner<TKey, TValue>? partitioner = null) : Node(name), IReceiver<TKey, TValue>
{
    private readonly ArrayBufferWriter<byte> _keyBuffer = new();
    private readonly ArrayBufferWriter<byte> _valueBuffer = new();

    public override void Connect(Node child) => throw new TopologyException($"{Name} is a sink: nothing comes behind it.");

    public void Receive(in Record<TKey, TValue> record)
    {
        var topic = topicOf(record);
        var key = record.HasKey ? keys.Lend(record.Key, _keyBuffer, new SerializationContext(topic, IsKey: true)) : default;
        var value = record.HasValue ? values.Lend(record.Value, _valueBuffer, new SerializationContext(topic, IsKey: false)) : default;
        Task.Send(new OutputRecord(topic, key, value, record.Timestamp, record.Headers) { Partitioner = partitioner?.Invoke(record, key) });
    }
}
