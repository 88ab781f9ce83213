using Barnabas.Protocol.Records;

namespace Barnabas.Streams.State;

/// <summary>An entry of a store. It has a time of its own, as in Java's timestamped stores.</summary>
internal sealed class Entry(byte[] key, byte[] value, long timestamp)
{
    public byte[] Key => key;

    public byte[] Value { get; private set; } = value;

    public long Timestamp { get; private set; } = timestamp;

    /// <summary>For engines that keep entries in memory before they write them.</summary>
    public bool IsUnwritten { get; set; }

    /// <summary>Reuses the array where it fits: a counter that changes makes no garbage.</summary>
    public void Overwrite(ReadOnlySpan<byte> value, long timestamp)
    {
        if (Value.Length == value.Length) value.CopyTo(Value);
        else Value = value.ToArray();
        Timestamp = timestamp;
    }
}

/// <summary>How long a store shows its entries, by the newest that it has had. They go some time later, many at once.</summary>
/// <param name="Milliseconds">For how long.</param>
/// <param name="TimeOf">When an entry is from, by its key.</param>
internal sealed record Retention(long Milliseconds, Func<ReadOnlySpan<byte>, long> TimeOf)
{
    // How much time the files of Java's stores have in common at least.
    private const long LeastSegment = 60_000;

    /// <summary>Whether one that is as old as this is still shown.</summary>
    public bool IsInclusive { get; init; }

    /// <summary>Whether those that are no longer shown by their keys are found by their time.</summary>
    public bool ShowsOldByTime { get; init; }

    public bool IsOver(long time, long newest) => IsInclusive ? time < newest - Milliseconds : time <= newest - Milliseconds;

    public bool IsGone(long time, long newest)
    {
        var segment = Math.Max(Milliseconds / 2, LeastSegment);
        return time / segment < Math.Max(0, newest - Milliseconds) / segment;
    }
}

/// <summary>Takes a change for the changelog; without a time it is from when it is written.</summary>
internal delegate void LogChange(LentBytes key, LentBytes value, long? timestamp, IReadOnlyList<RecordHeader> headers);

/// <summary>Keys and values as bytes, sorted as Kafka sorts them. Each change is told to the changelog. For one thread.</summary>
internal sealed class ByteStore : IDisposable
{
    private readonly Retention? _retention;
    private readonly LogChange? _log;
    private readonly SortedSet<(long Time, byte[] Key)> _byTime =
        new(Comparer<(long Time, byte[] Key)>.Create(
            (one, other) => one.Time != other.Time ? one.Time.CompareTo(other.Time) : ByteOrder.Instance.Compare(one.Key, other.Key)));

    private long _newest = long.MinValue;

    /// <param name="entries">Where it keeps its entries; owned.</param>
    /// <param name="retention">How long it keeps them; null for ever.</param>
    /// <param name="log">Takes the changes; null where they are not kept.</param>
    public ByteStore(IEntries entries, Retention? retention = null, LogChange? log = null)
    {
        (Entries, _retention, _log) = (entries, retention, log);
        if (retention is null || entries.Checkpoint is null) return;
        foreach (var key in entries.Keys.ToList()) Retain(retention, key, isThere: true);
    }

    public IEntries Entries { get; }

    /// <summary>Whether entries are shown no longer than they have to. Those of a cache are, as long as they are there.</summary>
    public bool HidesOld { get; set; } = true;

    public long Count => Entries.Count;

    /// <summary>What an entry is kept by, in a store that keeps them for a while.</summary>
    public long TimeOf(ReadOnlySpan<byte> key) => _retention!.TimeOf(key);

    public Entry? Find(ReadOnlySpan<byte> key) => Entries.Find(key) is { } entry && !IsHidden(key) ? entry : null;

    /// <summary>An entry that is to be shown still, also by a cache.</summary>
    public Entry? FindFresh(ReadOnlySpan<byte> key) =>
        Entries.Find(key) is { } entry && _retention?.IsOver(_retention.TimeOf(key), _newest) is not true ? entry : null;

    /// <summary>Whether an entry is there that is not to be shown any more.</summary>
    public bool IsHidden(ReadOnlySpan<byte> key) => HidesOld && _retention is not null && _retention.IsOver(_retention.TimeOf(key), _newest);

    public void Put(LentBytes key, LentBytes value, long timestamp)
    {
        Restore(key.Span, value, timestamp);
        Log(key, value, timestamp);
    }

    /// <summary>Tells the changelog alone.</summary>
    public void Log(LentBytes key, LentBytes value, long timestamp) => _log?.Invoke(key, value, timestamp, []);

    /// <summary>Takes a change that the changelog has already.</summary>
    public void Restore(ReadOnlySpan<byte> key, LentBytes value, long timestamp)
    {
        if (!value.IsThere) Entries.Remove(key);
        else if (!Entries.Put(key, value.Span, timestamp)) return;
        if (_retention is not null) Retain(_retention, key.ToArray(), value.IsThere);
    }

    /// <summary>The same for one of many changes, between which nothing is looked up.</summary>
    public void Load(ReadOnlySpan<byte> key, LentBytes value, long timestamp)
    {
        Entries.Load(key, value, timestamp);
        if (_retention is not null) Retain(_retention, key.ToArray(), value.IsThere);
    }

    /// <summary>The entries from one key to another, both included; null for no bound.</summary>
    public IReadOnlyList<Entry> Range(byte[]? from, byte[]? to) =>
        HidesOld && _retention is not null ? [.. Entries.Range(from, to).Where(entry => !IsHidden(entry.Key))] : Entries.Range(from, to);

    /// <summary>The entries from one time to another, both included, where they are kept by time.</summary>
    public IReadOnlyList<Entry> Between(long from, long to)
    {
        if (from > to || _byTime.Count == 0) return [];
        var found = _byTime.GetViewBetween((from, []), (Math.Min(to, long.MaxValue - 1) + 1, []))
            .Where(one => _retention!.ShowsOldByTime || !IsHidden(one.Key));
        return [.. found.Select(one => Entries.Find(one.Key)!)];
    }

    public void Clear()
    {
        Entries.Clear();
        _byTime.Clear();
        _newest = long.MinValue;
    }

    public void Dispose() => Entries.Dispose();

    private void Retain(Retention rule, byte[] key, bool isThere)
    {
        var time = rule.TimeOf(key);
        _newest = Math.Max(_newest, time);
        if (isThere) _byTime.Add((time, key));
        else _byTime.Remove((time, key));
        while (_byTime.Count > 0 && _byTime.Min is var oldest && rule.IsGone(oldest.Time, _newest))
        {
            Entries.Remove(oldest.Key);
            _byTime.Remove(oldest);
        }
    }
}

/// <summary>Keys in the order of their bytes, as Kafka's stores have them.</summary>
internal sealed class ByteOrder : IComparer<byte[]>, IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public static ByteOrder Instance { get; } = new();

    /// <summary>The first key behind all that begin with a prefix, which has a byte that is not the highest one.</summary>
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
