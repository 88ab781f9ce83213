using System.Buffers.Binary;
using Barnabas.Protocol.Records;

namespace Barnabas.Streams.State;

/// <summary>A store entry with a timestamp, as in Java's timestamped stores.</summary>
internal sealed class Entry(byte[] key, byte[] value, long timestamp)
{
    public byte[] Key => key;

    public byte[] Value { get; private set; } = value;

    public long Timestamp { get; private set; } = timestamp;

    /// <summary>Overwrites the value, reusing the array if the length is unchanged, so that updating a counter does not allocate.</summary>
    public void Overwrite(ReadOnlySpan<byte> value, long timestamp)
    {
        if (Value.Length == value.Length)
            value.CopyTo(Value);
        else
            Value = value.ToArray();
        Timestamp = timestamp;
    }
}

/// <summary>The retention of a store, relative to its latest timestamp. Expired entries are hidden first and deleted later in bulk.</summary>
/// <param name="Milliseconds">The retention period.</param>
/// <param name="WindowLength">The length of the window at the end of an entry's key. It begins with the entry's timestamp.</param>
internal sealed record Retention(long Milliseconds, int WindowLength)
{
    // The minimum segment interval of Java's stores.
    private const long MinSegmentMilliseconds = 60_000;

    /// <summary>Whether an entry exactly at the retention boundary is still visible.</summary>
    public bool IsInclusive { get; init; }

    /// <summary>Whether time range queries still return entries that have expired for key lookups.</summary>
    public bool ShowsOldByTime { get; init; }

    /// <summary>Whether the store has an index by time. The stores that emit on window close do, because they are queried by time continually.</summary>
    public bool IsIndexed => IsInclusive || ShowsOldByTime;

    /// <summary>The length of the segments that expire as a whole.</summary>
    public long SegmentMilliseconds => Math.Max(Milliseconds / 2, MinSegmentMilliseconds);

    public long TimeOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[^WindowLength..]);

    public bool IsExpired(long time, long newest) => IsInclusive ? time < newest - Milliseconds : time <= newest - Milliseconds;

    public long OldestSegment(long newest) => newest <= Milliseconds ? 0 : (newest - Milliseconds) / SegmentMilliseconds;

    /// <summary>Orders keys by time. Sessions with the same end time are ordered by start time, which is the last field of the key.</summary>
    public int CompareByTime(byte[] one, byte[] other) =>
        TimeOf(one).CompareTo(TimeOf(other)) is not 0 and var byTime ? byTime
        : one.AsSpan(^sizeof(long)..).SequenceCompareTo(other.AsSpan(^sizeof(long)..)) is not 0 and var byStart ? byStart
        : one.AsSpan().SequenceCompareTo(other);
}

/// <summary>Writes a change to the changelog. A null timestamp defaults to the send time.</summary>
internal delegate void LogChange(BorrowedBytes key, BorrowedBytes value, long? timestamp, IReadOnlyList<RecordHeader> headers);

/// <summary>Keys and values as bytes, in Kafka's order. Each change is sent to the changelog. Not thread-safe.</summary>
internal sealed class ByteStore : IDisposable
{
    private readonly SegmentedEntries? _segments;
    private readonly LogChange? _log;

    /// <param name="entries">The underlying store; owned.</param>
    /// <param name="retention">How long entries are kept; null to keep them indefinitely.</param>
    /// <param name="log">Receives the changes; null without a changelog.</param>
    public ByteStore(IEngineEntries entries, Retention? retention = null, LogChange? log = null)
    {
        (Retention, _log) = (retention, log);
        _segments = retention is null ? null : new(entries, retention);
        Entries = _segments is null ? entries : _segments;
    }

    public IEntries Entries { get; }

    public Retention? Retention { get; }

    public required ChangePool ChangePool { get; init; }

    /// <summary>Whether entries are hidden as soon as they expire. In a cached store, they stay visible until they are deleted.</summary>
    public bool HidesExpired { get; set; } = true;

    public long Count => Entries.Count;

    public Entry? Find(ReadOnlySpan<byte> key) => Entries.Find(key) is { } entry && !IsHidden(key) ? entry : null;

    /// <summary>Finds an entry only if it has not expired, even in a cached store.</summary>
    public Entry? FindFresh(ReadOnlySpan<byte> key) => IsOver(key) ? null : Entries.Find(key);

    /// <summary>Whether an entry with this key is hidden because it has expired.</summary>
    public bool IsHidden(ReadOnlySpan<byte> key) => HidesExpired && IsOver(key);

    /// <summary>Whether an entry with this key would be hidden or already removed.</summary>
    public bool HasExpired(ReadOnlySpan<byte> key) => IsHidden(key) || (_segments?.HasExpired(key) ?? false);

    public void Put(BorrowedBytes key, BorrowedBytes value, long timestamp)
    {
        Restore(key.Span, value, timestamp);
        Log(key, value, timestamp);
    }

    /// <summary>Writes a change to the changelog without applying it to the store.</summary>
    public void Log(BorrowedBytes key, BorrowedBytes value, long timestamp) => _log?.Invoke(key, value, timestamp, []);

    /// <summary>Applies a change without writing it to the changelog.</summary>
    public void Restore(ReadOnlySpan<byte> key, BorrowedBytes value, long timestamp)
    {
        if (value.HasValue)
            Entries.Put(key, value.Span, timestamp);
        else
            Entries.Remove(key);
    }

    /// <summary>Removes an expired entry without writing to the changelog. Unlike a deletion, this never advances the store's time.</summary>
    public void RemoveIfExpired(ReadOnlySpan<byte> key)
    {
        if (IsOver(key))
            Entries.Remove(key);
    }

    /// <summary>Returns the windows of one record key in an inclusive range of windowed keys, in time order.</summary>
    public IReadOnlyList<Entry> Windows(byte[] from, byte[] to) =>
        _segments!.Windows(from, to) is var found && found is [var oldest, ..] && IsHidden(oldest.Key) ? [.. found.Where(entry => !IsOver(entry.Key))] : found;

    /// <summary>The windows of all keys between two inclusive times, in the order of <see cref="Retention.CompareByTime"/>.</summary>
    public IEnumerable<Entry> Between(long from, long to) => _segments!.Between(from, to).Where(entry => Retention!.ShowsOldByTime || !IsHidden(entry.Key));

    public void Dispose() => Entries.Dispose();

    private bool IsOver(ReadOnlySpan<byte> key) => _segments is { Newest: > long.MinValue } && Retention!.IsExpired(Retention.TimeOf(key), _segments.Newest);
}

/// <summary>Compares keys in lexicographic byte order, as Kafka's stores do.</summary>
internal sealed class ByteOrder : IComparer<byte[]>, IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public static ByteOrder Instance { get; } = new();

    /// <summary>Returns the exclusive upper bound of the keys with a prefix. The prefix must contain a byte other than 0xFF.</summary>
    public static byte[] EndOf(byte[] prefix)
    {
        var last = prefix.AsSpan().LastIndexOfAnyExcept(byte.MaxValue);
        byte[] end = prefix[..(last + 1)];
        end[last]++;
        return end;
    }

    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();

    public int GetHashCode(byte[] obj) => GetHashCode(obj.AsSpan());

    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        var hash = default(HashCode);
        hash.AddBytes(alternate);
        return hash.ToHashCode();
    }
}
