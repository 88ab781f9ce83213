using System.Buffers;
using System.Buffers.Binary;
using Barnabas.Client.Serialization;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.State;

/// <summary>
/// Buffers stream records in timestamp order during the grace period of a stream-table join (KIP-923). The changelog uses Java's format. Not thread-safe.
/// </summary>
/// <param name="bytes">The underlying store.</param>
/// <param name="keys">The key serde.</param>
/// <param name="values">The value serde.</param>
/// <param name="topic">The topic that keys and values are serialized for.</param>
/// <param name="grace">The grace period, in milliseconds.</param>
/// <param name="log">Writes to the changelog. Null if there is none.</param>
internal sealed class JoinGraceBuffer<TKey, TValue>(ByteStore bytes, Serde<TKey> keys, Serde<TValue> values, string topic, long grace, LogChange? log)
{
    // The prefix of time-ordered keys. Java uses prefix 1 for a second ordering of the same entries.
    private const byte ByTime = 0;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private long _newest = -1;
    private long _restoredUntil = -1;
    private long _takenUntil;
    private int _number;

    /// <summary>
    /// Records the newest timestamp in the restored store. For timestamps up to that one, an earlier run may already have used any sequence number.
    /// </summary>
    public void OnRestored()
    {
        // The newest record stays in the store until a newer one arrives.
        _restoredUntil = bytes.Entries.Scan(null, null).LastOrDefault() is { } last ? TimeOf(last.Key) : -1;
        (_newest, _takenUntil) = (Math.Max(_newest, _restoredUntil), 0);
    }

    /// <summary>Buffers a record.</summary>
    /// <param name="record">The record.</param>
    /// <param name="origin">The record's origin.</param>
    /// <returns>False if its grace period has already ended.</returns>
    public bool TryAdd(in Record<TKey, TValue> record, RecordOrigin origin)
    {
        if (record.Timestamp < _newest - grace)
            return false;
        var key = keys.BytesOf(record.Key, _buffer, new SerializationContext(topic, IsKey: true))!;
        var value = values.BytesOf(record.Value, _buffer, new SerializationContext(topic, IsKey: false));
        var name = new byte[1 + sizeof(long) + key.Length + sizeof(int)];
        name[0] = ByTime;
        BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(1), record.Timestamp);
        key.CopyTo(name, 1 + sizeof(long));
        do
        {
            _number = (_number + 1) & int.MaxValue;
            BinaryPrimitives.WriteInt32BigEndian(name.AsSpan(name.Length - sizeof(int)), _number);
        } while (record.Timestamp <= _restoredUntil && bytes.Entries.Find(name) is not null);

        _buffer.ResetWrittenCount();
        var output = new JavaWriter(_buffer);
        new RecordContextBytes(record.Timestamp, origin, record.Headers).Write(output);
        // Java's buffer format also has fields for the prior value, the old value and the buffer time.
        output.Array(null);
        output.Array(null);
        output.Array(value);
        output.Int64(0);
        var entry = _buffer.WrittenSpan.ToArray();
        bytes.Restore(name, entry, record.Timestamp);
        log?.Invoke(name, entry, null, []);
        _newest = Math.Max(_newest, record.Timestamp);
        return true;
    }

    /// <summary>Emits and removes the records whose grace period has ended. A record that fails is reported with its own origin.</summary>
    /// <param name="task">The task that handles failures.</param>
    /// <param name="node">The name of the join, for failure reports.</param>
    /// <param name="emit">Joins a record.</param>
    public void TakeDue(StreamTask task, string node, Action<Record<TKey, TValue>> emit)
    {
        var until = _newest - grace;
        if (until < 0)
            return;
        // Resume after the last scan. Starting at the first key would make a persistent store iterate over all deleted entries.
        foreach (var entry in bytes.Entries.Scan(FirstNameAt(_takenUntil), FirstNameAt(until + 1)))
        {
            var input = new JavaReader(entry.Value);
            var context = RecordContextBytes.Read(ref input);
            input.Array();
            input.Array();
            var keyBytes = entry.Key.AsSpan()[(1 + sizeof(long))..^sizeof(int)];
            var valueBytes = input.Array();
            // The current record has a source only if failures are handled.
            var source = task.Origin?.Source is null ? null : new SourceRecord(keyBytes.ToArray(), valueBytes, context.Headers);
            using var _ = task.EnterOrigin(context.Origin with { Source = source });
            try
            {
                var key = keys.Deserializer.Deserialize(keyBytes, isNull: false, new SerializationContext(topic, IsKey: true));
                var value = values.Deserializer.Deserialize(valueBytes, isNull: false, new SerializationContext(topic, IsKey: false));
                emit(new Record<TKey, TValue>(key, value, context.Timestamp, context.Headers));
            }
            catch (Exception error)
            {
                if (!task.ShouldSkipAfter(error, FailureStage.Processing, node))
                    throw;
            }
            bytes.Restore(entry.Key, null, context.Timestamp);
            log?.Invoke(entry.Key, null, null, []);
        }
        _takenUntil = until;
    }

    private static byte[] FirstNameAt(long time)
    {
        var name = new byte[1 + sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(1), time);
        return name;
    }

    private static long TimeOf(byte[] name) => BinaryPrimitives.ReadInt64BigEndian(name.AsSpan(1));
}

/// <summary>Defines the grace period buffer of a stream-table join.</summary>
internal sealed class JoinGraceBufferDefinition<TKey, TValue>(string name, Serde<TKey> keys, Serde<TValue> values, string topic, TimeSpan grace)
    : StoreDefinition(name)
{
    public override bool ToleratesReplay => false;

    public override object Open(ByteStore bytes, LogChange? log, string changelog, StreamTask task) =>
        new JoinGraceBuffer<TKey, TValue>(bytes, keys, values, topic, (long)grace.TotalMilliseconds, log);
}
