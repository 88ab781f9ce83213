using System.Buffers;
using System.Buffers.Binary;
using Barnabas.Client.Serialization;

namespace Barnabas.Streams.State;

/// <summary>The window store of one side of a stream-stream join. It allows duplicate records with the same key and timestamp.</summary>
internal sealed class RecordStore<TKey, TValue>(ByteStore bytes, Serde<TKey> keys, Serde<TValue> values, string changelog)
{
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly ArrayBufferWriter<byte> _valueBuffer = new();
    private int _number;
    private long _restoredUntil = long.MinValue;

    /// <summary>The time tracker that both sides of the join share.</summary>
    public JoinTimes Times { get; } = new();

    /// <summary>The newest timestamp in the store, from which its retention counts.</summary>
    public long Newest => Math.Max(-1, ((SegmentedEntries)bytes.Entries).Newest);

    /// <summary>
    /// Records the newest timestamp in the restored store. For timestamps up to that one, an earlier run may already have used any sequence number.
    /// </summary>
    public void OnRestored() => _restoredUntil = ((SegmentedEntries)bytes.Entries).Newest;

    public void Put(TKey key, Processing.Maybe<TValue> value, long time)
    {
        var data = value.HasValue ? values.Lend(value.Value, _valueBuffer, new SerializationContext(changelog, IsKey: false)) : default;
        byte[] name;
        do
        {
            _number = (_number + 1) & int.MaxValue;
            name = NameOf(key, time, _number);
        } while (time <= _restoredUntil && bytes.Entries.Find(name) is not null);
        // A record with a null value is only logged. It neither joins nor deletes another record.
        if (!data.HasValue)
            bytes.Log(name, null, time);
        else
            bytes.Put(name, data, time);
    }

    /// <summary>Returns the records of a key in an inclusive time range, in order.</summary>
    public IEnumerable<(long Time, TValue Value)> Find(TKey key, long from, long to)
    {
        var found = bytes.Windows(NameOf(key, from, 0), NameOf(key, to, int.MaxValue));
        return found.Count == 0 ? [] : found.Select(RecordOf);
    }

    private (long Time, TValue Value) RecordOf(Entry entry) =>
        (bytes.Retention!.TimeOf(entry.Key), values.Deserializer.Deserialize(entry.Value, isNull: false, new SerializationContext(changelog, IsKey: false)));

    private byte[] NameOf(TKey key, long time, int number)
    {
        _buffer.ResetWrittenCount();
        keys.Serializer.Serialize(key, _buffer, new SerializationContext(changelog, IsKey: true));
        var name = new byte[_buffer.WrittenCount + WindowBytes.Length(WindowFormat.StoredTime)];
        _buffer.WrittenSpan.CopyTo(name);
        BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(_buffer.WrittenCount), time);
        BinaryPrimitives.WriteInt32BigEndian(name.AsSpan(_buffer.WrittenCount + sizeof(long)), number);
        return name;
    }
}

/// <summary>The time tracker that both sides of a stream-stream join share.</summary>
internal sealed class JoinTimes
{
    /// <summary>The highest timestamp seen on either side.</summary>
    public long Newest { get; set; } = -1;

    /// <summary>The timestamp of the oldest unmatched record.</summary>
    public long OldestUnmatched { get; set; } = long.MaxValue;

    /// <summary>The wall-clock time of the next scan for expired unmatched records.</summary>
    public long NextScanTime { get; set; }
}

/// <summary>The unmatched records of a left or outer join, ordered by time, side and key. The changelog uses Java's format.</summary>
internal sealed class UnmatchedRecordStore(ByteStore bytes, string changelog)
{
    // The format flag for a list of length-prefixed byte arrays.
    private const byte WithLengths = 1;

    // Per side, no record is older than this. Scans start here, past the deleted records and the open records of the other side.
    private long _leftFrom;
    private long _rightFrom;

    /// <summary>The name of the changelog topic, which is passed to the key and value serdes.</summary>
    public string Changelog => changelog;

    /// <summary>The store key of an unmatched record.</summary>
    public readonly record struct JoinKey(long Time, bool IsLeft, byte[] Key);

    public void Add(JoinKey place, ReadOnlySpan<byte> value, long now)
    {
        if (place.IsLeft)
            _leftFrom = Math.Min(_leftFrom, place.Time);
        else
            _rightFrom = Math.Min(_rightFrom, place.Time);
        var name = NameOf(place);
        var before = bytes.Find(name)?.Value ?? [WithLengths, 0, 0, 0, 0];
        var list = new byte[before.Length + sizeof(int) + 1 + value.Length];
        before.CopyTo(list, 0);
        BinaryPrimitives.WriteInt32BigEndian(list.AsSpan(1), BinaryPrimitives.ReadInt32BigEndian(list.AsSpan(1)) + 1);
        BinaryPrimitives.WriteInt32BigEndian(list.AsSpan(before.Length), 1 + value.Length);
        list[before.Length + sizeof(int)] = place.IsLeft ? (byte)1 : (byte)0;
        value.CopyTo(list.AsSpan(before.Length + sizeof(int) + 1));
        bytes.Put(name, list, now);
    }

    public void Remove(JoinKey place, long now)
    {
        var name = NameOf(place);
        if (bytes.Find(name) is not null)
            bytes.Put(name, null, now);
    }

    /// <summary>Makes the next scan start at the first record, because the store may have been restored since the last one.</summary>
    public void Rewind() => (_leftFrom, _rightFrom) = (0, 0);

    /// <summary>
    /// Returns the records that are older than the cutoff time given for their side of the join, oldest first. The caller must remove each of them.
    /// </summary>
    public IEnumerable<(JoinKey Place, IReadOnlyList<byte[]> Values)> OlderThan(long left, long right)
    {
        var (both, either) = (Math.Min(left, right), Math.Max(left, right));
        var ofBothSides = Between(Math.Min(_leftFrom, _rightFrom), both);
        foreach (var entry in ofBothSides.Concat(Between(Math.Max(both, left > right ? _leftFrom : _rightFrom), either)))
            if (PlaceOf(entry) is var place && place.Time < (place.IsLeft ? left : right))
                yield return (place, ValuesOf(entry.Value));
        (_leftFrom, _rightFrom) = (Math.Max(_leftFrom, left), Math.Max(_rightFrom, right));
    }

    /// <summary>The oldest records, up to a limit.</summary>
    public IReadOnlyList<JoinKey> Oldest(int limit) =>
        [.. bytes.Entries.Range(NameOf(new(Math.Min(_leftFrom, _rightFrom), false, [])), null, limit).Select(PlaceOf)];

    private static JoinKey PlaceOf(Entry entry) =>
        new(BinaryPrimitives.ReadInt64BigEndian(entry.Key), entry.Key[sizeof(long)] == 1, entry.Key[(sizeof(long) + 1)..]);

    // The end is exclusive: a time alone sorts before all of its records.
    private IEnumerable<Entry> Between(long from, long end) =>
        from >= end ? [] : bytes.Entries.Scan(NameOf(new(from, false, [])), NameOf(new(end, false, []))[..sizeof(long)]);

    private static byte[] NameOf(JoinKey place)
    {
        var name = new byte[sizeof(long) + 1 + place.Key.Length];
        BinaryPrimitives.WriteInt64BigEndian(name, place.Time);
        name[sizeof(long)] = place.IsLeft ? (byte)1 : (byte)0;
        place.Key.CopyTo(name, sizeof(long) + 1);
        return name;
    }

    private static IReadOnlyList<byte[]> ValuesOf(byte[] list)
    {
        var values = new List<byte[]>();
        for (var at = 1 + sizeof(int); at < list.Length; )
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(list.AsSpan(at));
            // Skip the first byte, which repeats the join side.
            values.Add(list[(at + sizeof(int) + 1)..(at + sizeof(int) + length)]);
            at += sizeof(int) + length;
        }
        return values;
    }
}
