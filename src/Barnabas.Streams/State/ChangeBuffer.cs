using System.Buffers;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.State;

/// <summary>A store that is restored in a way of its own.</summary>
internal interface IRestoredStore
{
    void Restore(byte[] key, byte[]? value, long timestamp, IReadOnlyList<RecordHeader> headers);
}

/// <summary>A store that writes its changelog when the others are done with a commit.</summary>
internal interface ILateStore
{
    void WriteChanges();
}

/// <summary>
/// Changes of rows that wait for their time, the oldest first; of a row the last one. The changelog holds them with all that is known of their records, byte
/// for byte as Java's library writes it. For one thread.
/// </summary>
internal sealed class ChangeBuffer<TKey, TValue>(Serde<TKey> keys, Serde<TValue> values, LogChange? log, string changelog) : ILateStore, IRestoredStore
{
    private const string VersionHeader = "v";
    private const byte Version = 3;

    // Instead of a length, where the old value is written already.
    private const int SameAsPrior = -2;

    private static readonly RecordHeader[] Headers = [new(VersionHeader, new byte[] { Version })];

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Dictionary<byte[], Waiting> _byKey = new(ByteOrder.Instance);
    private readonly SortedSet<Waiting> _byTime =
        new(Comparer<Waiting>.Create((one, other) => one.Time != other.Time ? one.Time.CompareTo(other.Time) : ByteOrder.Instance.Compare(one.Key, other.Key)));
    private readonly OrderedDictionary<byte[], bool> _unwritten = new(ByteOrder.Instance);
    private int _tableSize = JavaHashOrder.SmallestTable;

    public int Count => _byKey.Count;

    /// <summary>What it holds, by the measure of Java's library.</summary>
    public long Bytes { get; private set; }

    /// <summary>The time of the oldest one.</summary>
    public long OldestTime => _byTime.Min?.Time ?? long.MaxValue;

    /// <summary>Adds a change, or puts it in the place of the one that its row has there.</summary>
    /// <param name="time">What it waits by.</param>
    /// <param name="record">The change.</param>
    /// <param name="origin">Where the record is from that has led to it.</param>
    public void Put(long time, in Record<TKey, Change<TValue>> record, RecordOrigin origin)
    {
        var key = keys.BytesOf(record.Key, _buffer, new SerializationContext(changelog, IsKey: true))!;
        var (old, now) = (BytesOf(record.Value.Old), BytesOf(record.Value.New));
        var before = _byKey.GetValueOrDefault(key);
        Keep(new Waiting(before?.Time ?? time, key, before is null ? old : before.Prior, old, now, record.Timestamp, origin, record.Headers));
        _unwritten.TryAdd(key, true);
    }

    /// <summary>Takes the oldest one out, once it was given to somebody.</summary>
    public void TakeOldest(Action<Record<TKey, Change<TValue>>, RecordOrigin> emit)
    {
        var oldest = _byTime.Min!;
        var change = new Change<TValue>(ValueOf(oldest.New), ValueOf(oldest.Old));
        emit(new(keys.Deserializer.Deserialize(oldest.Key, isNull: false, new SerializationContext(changelog, IsKey: true)), change, oldest.Timestamp,
            oldest.Headers), oldest.Origin);
        Drop(oldest.Key);
        _unwritten.TryAdd(oldest.Key, true);
    }

    /// <summary>What those behind know of a row whose change still waits; nothing where none does.</summary>
    public Maybe<Maybe<TValue>> KnownOf(TKey key) =>
        _byKey.TryGetValue(keys.BytesOf(key, _buffer, new SerializationContext(changelog, IsKey: true))!, out var waiting)
            ? new(ValueOf(waiting.Prior), true)
            : default;

    public void WriteChanges()
    {
        foreach (var key in JavaHashOrder.Of(_unwritten.Keys, HashOf, ref _tableSize))
        {
            if (_byKey.TryGetValue(key, out var waiting)) log?.Invoke(key, Write(waiting), null, Headers);
            else log?.Invoke(key, null, null, []);
        }
        _unwritten.Clear();
    }

    public void Restore(byte[] key, byte[]? value, long timestamp, IReadOnlyList<RecordHeader> headers)
    {
        if (value is null)
        {
            Drop(key);
            return;
        }
        if (headers.LastOrDefault(header => header.Key == VersionHeader).Value is not { Length: 1 } version || version.Span[0] != Version)
            throw new SerializationException(
                $"{changelog} has a change in the format of a Kafka Streams before 2.5: let that version or a later one of Java's library run once.");
        Keep(Read(key, value));
    }

    private void Keep(Waiting waiting)
    {
        Drop(waiting.Key);
        _byKey[waiting.Key] = waiting;
        _byTime.Add(waiting);
        Bytes += waiting.Size;
    }

    private void Drop(byte[] key)
    {
        if (!_byKey.Remove(key, out var waiting)) return;
        _byTime.Remove(waiting);
        Bytes -= waiting.Size;
    }

    private byte[]? BytesOf(Maybe<TValue> value) =>
        value.IsThere ? values.BytesOf(value.Value, _buffer, new SerializationContext(changelog, IsKey: false)) : null;

    private Maybe<TValue> ValueOf(byte[]? value) =>
        value is null ? default : new(values.Deserializer.Deserialize(value, isNull: false, new SerializationContext(changelog, IsKey: false)), true);

    // Java's hash of an array of bytes.
    private static int HashOf(byte[] key) => key.Aggregate(1, (hash, one) => unchecked(31 * hash + (sbyte)one));

    private byte[] Write(Waiting waiting)
    {
        _buffer.ResetWrittenCount();
        var output = new JavaWriter(_buffer);
        new RecordContextBytes(waiting.Timestamp, waiting.Origin, waiting.Headers).Write(output);
        output.Array(waiting.Prior);
        if (waiting.Old is not null && waiting.HasSamePrior) output.Int32(SameAsPrior);
        else output.Array(waiting.Old);
        output.Array(waiting.New);
        output.Int64(waiting.Time);
        return _buffer.WrittenSpan.ToArray();
    }

    private static Waiting Read(byte[] key, byte[] value)
    {
        var input = new JavaReader(value);
        var context = RecordContextBytes.Read(ref input);
        var prior = input.Array();
        var length = input.Int32();
        var old = length == SameAsPrior ? prior : input.Array(length);
        var now = input.Array();
        return new Waiting(input.Int64(), key, prior, old, now, context.Timestamp, context.Origin, context.Headers);
    }

    /// <summary>A change that waits.</summary>
    /// <param name="Time">What it waits by.</param>
    /// <param name="Key">The key of its row.</param>
    /// <param name="Prior">What those behind know of the row.</param>
    /// <param name="Old">What the row was before the change.</param>
    /// <param name="New">What it is now.</param>
    /// <param name="Timestamp">When the record is from that has led to it.</param>
    /// <param name="Origin">Where that record is from.</param>
    /// <param name="Headers">Its headers.</param>
    private sealed record Waiting(
        long Time, byte[] Key, byte[]? Prior, byte[]? Old, byte[]? New, long Timestamp, RecordOrigin Origin, IReadOnlyList<RecordHeader> Headers)
    {
        public bool HasSamePrior { get; } = Prior is null ? Old is null : Old is not null && Prior.AsSpan().SequenceEqual(Old);

        /// <summary>What Java's library counts for it.</summary>
        public long Size => sizeof(long) + Key.Length + (Prior?.Length ?? 0) + (HasSamePrior ? 0 : Old?.Length ?? 0) + (New?.Length ?? 0)
            + 2 * sizeof(long) + Origin.Topic.Length + sizeof(int) + Headers.Sum(header => header.Key.Length + (header.Value?.Length ?? 0));
    }
}
