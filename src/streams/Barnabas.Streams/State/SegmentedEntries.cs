using System.Buffers.Binary;

namespace Barnabas.Streams.State;

/// <summary>
/// The entries of a window, session or join store. Each key is prefixed with the number of its time segment, so that a segment expires with one range
/// deletion and nothing is kept in memory per key. Stores that emit on window close also have an index by time. Not thread-safe.
/// </summary>
/// <remarks>
/// Data: <c>segment, 0, key</c>. Index: <c>segment, 1, time, last 8 bytes of the key, key</c>. A header entry describes the layout. A store with another
/// layout is rewritten when it is opened; so is one without a header, which is state format 1 and has plain keys.
/// </remarks>
internal sealed class SegmentedEntries : IEntries
{
    private const byte Format = 2;
    private const byte Data = 0;
    private const byte Index = 1;
    private const int DataPrefix = sizeof(long) + 1;
    private const int IndexPrefix = DataPrefix + 2 * sizeof(long);

    // By how many entries a store may grow while it holds expired windows for a join, so that an idle input does not stop the expiry.
    private const int MaxHeldEntries = 20_000;

    // It sorts after all segments, and is shorter than any key that has a window.
    private static readonly byte[] HeaderName = [byte.MaxValue];

    private readonly IEngineEntries _entries;
    private readonly Retention _retention;
    private readonly SegmentFilters _filters;
    private readonly byte[] _layout = new byte[1 + sizeof(long) + 1];
    private byte[] _name = new byte[64];
    private long _savedNewest = long.MinValue;
    private long _oldestSegment;
    private long _removedUntil;
    private long? _deferredFrom;
    private Func<long>? _findOldestNeeded;
    private (long OldestSegment, long Count) _lastExpiry;

    /// <param name="entries">The underlying store; owned.</param>
    /// <param name="retention">The time of each key, and how long it is kept.</param>
    public SegmentedEntries(IEngineEntries entries, Retention retention)
    {
        (_entries, _retention) = (entries, retention);
        _filters = new(entries, retention.WindowLength, (segment, limit) => [.. RangeOf(segment, null, null, limit).Select(entry => entry.Key)]);
        (_layout[0], _layout[^1]) = (Format, retention.IsIndexed ? Index : Data);
        BinaryPrimitives.WriteInt64BigEndian(_layout.AsSpan(1), retention.SegmentMilliseconds);
        var header = entries.Find(HeaderName);
        if (header is null && entries.Range(null, null, 1).Count == 0)
            SaveHeader();
        else if (header is null || !header.Value.AsSpan().SequenceEqual(_layout))
            entries.Rewrite(target => CopyTo(target, header));
        Newest = _savedNewest = entries.Find(HeaderName)!.Timestamp;
        _oldestSegment = retention.OldestSegment(Newest);
    }

    /// <summary>The latest time of any key that was written or removed.</summary>
    public long Newest { get; private set; } = long.MinValue;

    public long Count => KeysOf(_entries.Count);

    public StoreSize Size => _entries.Size is var size ? size with { Keys = KeysOf(size.Keys) } : default;

    public Checkpoint? Checkpoint => _entries.Checkpoint;

    public bool IsOnDisk => _entries.IsOnDisk;

    public IEnumerable<byte[]>? UnsortedKeys => _entries.UnsortedKeys?.Where(IsData).Select(name => name[DataPrefix..]);

    public bool IsHeldForJoin => _findOldestNeeded is not null;

    private long OldestKept => _deferredFrom ?? _oldestSegment;

    private long OldestWritable => IsHeldForJoin ? _removedUntil : OldestKept;

    /// <summary>Keeps expired segments for <see cref="FindHeld"/> while the other side of a join may look them up. Call it before the store is used.</summary>
    /// <param name="findOldestNeeded">Returns the time of the oldest window that is needed.</param>
    public void HoldForJoin(Func<long> findOldestNeeded)
    {
        var first = _entries.Range(null, null, 1)[0].Key;
        _removedUntil = first.Length > DataPrefix ? Math.Min(_oldestSegment, BinaryPrimitives.ReadInt64BigEndian(first)) : _oldestSegment;
        (_findOldestNeeded, _lastExpiry) = (findOldestNeeded, (_oldestSegment, Count));
    }

    /// <summary>
    /// Defers the removal of expired segments until <see cref="ResumeExpiry"/> is called. Key lookups still find their entries, but range queries skip them.
    /// </summary>
    public void DeferExpiry() => _deferredFrom ??= _oldestSegment;

    /// <summary>Removes the segments that have expired since <see cref="DeferExpiry"/>, and the held segments that no join needs.</summary>
    public void ResumeExpiry()
    {
        if (_deferredFrom < _oldestSegment || IsHeldForJoin && _removedUntil < _oldestSegment)
            RemoveExpired();
        _deferredFrom = null;
    }

    public bool HasExpired(ReadOnlySpan<byte> key) => SegmentOf(_retention.TimeOf(key)) < OldestKept;

    /// <summary>Whether the segment of a key has expired and is no longer held.</summary>
    public bool IsRemoved(ReadOnlySpan<byte> key) => SegmentOf(_retention.TimeOf(key)) < _removedUntil;

    public Entry? Find(ReadOnlySpan<byte> key) => Find(key, OldestKept);

    /// <summary>Finds an entry even if it has expired.</summary>
    public Entry? FindHeld(ReadOnlySpan<byte> key) => Find(key, _removedUntil);

    // The index entry is written first and removed last, so a crash can only leave index entries without data, which readers skip.
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timestamp)
    {
        if (!TryAdvance(key, out var segment))
            return;
        if (_retention.IsIndexed)
            _entries.Put(IndexName(segment, key), [], 0);
        _filters.Add(segment, key);
        _entries.Put(DataName(segment, key), value, timestamp);
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        if (!TryAdvance(key, out var segment))
            return;
        _entries.Remove(DataName(segment, key));
        if (_retention.IsIndexed)
            _entries.Remove(IndexName(segment, key));
    }

    public void Load(ReadOnlySpan<byte> key, BorrowedBytes value, long timestamp)
    {
        if (!TryAdvance(key, out var segment))
            return;
        if (_retention.IsIndexed && value.HasValue)
            _entries.Load(IndexName(segment, key), Array.Empty<byte>(), 0);
        _filters.Add(segment, key);
        _entries.Load(DataName(segment, key), value, timestamp);
        if (_retention.IsIndexed && !value.HasValue)
            _entries.Load(IndexName(segment, key), default, 0);
    }

    public IReadOnlyList<Entry> Range(byte[]? from, byte[]? to, int limit) =>
        [.. Segments(0, long.MaxValue).SelectMany(segment => RangeOf(segment, from, to, limit)).OrderBy(entry => entry.Key, ByteOrder.Instance).Take(limit)];

    /// <summary>Returns the windows of one record key in an inclusive range of windowed keys, in time order.</summary>
    public IReadOnlyList<Entry> Windows(byte[] from, byte[] to)
    {
        List<Entry>? found = null;
        var (first, last) = SegmentRange(_retention.TimeOf(from), _retention.TimeOf(to));
        for (var segment = first; segment <= last; segment++)
        {
            if (!_filters.MayContain(segment, from))
                continue;
            var entries = _entries.Range(NameOf(segment, Data, from), NameOf(segment, Data, to));
            if (entries.Count == 0)
                _filters.OnEmptyRead(segment);
            for (var index = 0; index < entries.Count; index++)
                if (entries[index].Key.Length == DataPrefix + from.Length)
                    (found ??= []).Add(WithoutPrefix(entries[index]));
        }
        return (IReadOnlyList<Entry>?)found ?? [];
    }

    /// <summary>
    /// The entries of all keys between two inclusive times, ordered by <see cref="Retention.CompareByTime"/>. The entries are read lazily if the store has a
    /// time index.
    /// </summary>
    public IEnumerable<Entry> Between(long from, long to) =>
        Segments(from, to)
            .SelectMany(segment =>
                _retention.IsIndexed
                    ? _entries
                        .Scan(IndexStart(segment, Math.Max(0, from)), IndexStart(segment, Math.Min(to, long.MaxValue - 1) + 1))
                        .Select(index => Find(index.Key.AsSpan(IndexPrefix)))
                        .OfType<Entry>()
                    : _entries
                        .Scan(NameOf(segment, Data, null), LastName(segment, null))
                        .Where(entry => _retention.TimeOf(entry.Key) is var time && time >= from && time <= to)
                        .Select(WithoutPrefix)
                        .OrderBy(entry => entry.Key, Comparer<byte[]>.Create(_retention.CompareByTime))
            );

    public void Clear()
    {
        _entries.Clear();
        (Newest, _oldestSegment, _removedUntil, _deferredFrom) = (long.MinValue, 0, 0, null);
        _lastExpiry = default;
        _filters.RemoveBefore(long.MaxValue);
        SaveHeader();
    }

    public void SaveCheckpoint(Checkpoint? checkpoint)
    {
        if (checkpoint is not null && Newest != _savedNewest)
            SaveHeader();
        _entries.SaveCheckpoint(checkpoint);
    }

    public void PrepareCommit()
    {
        if (Newest != _savedNewest)
            SaveHeader();
        _entries.PrepareCommit();
    }

    public void Dispose() => _entries.Dispose();

    private static bool IsData(byte[] name) => name.Length > DataPrefix && name[sizeof(long)] == Data;

    private static Entry WithoutPrefix(Entry entry) => new(entry.Key[DataPrefix..], entry.Value, entry.Timestamp);

    private static byte[] NameOf(long segment, byte kind, ReadOnlySpan<byte> rest)
    {
        var name = new byte[DataPrefix + rest.Length];
        BinaryPrimitives.WriteInt64BigEndian(name, segment);
        name[sizeof(long)] = kind;
        rest.CopyTo(name.AsSpan(DataPrefix));
        return name;
    }

    private static byte[] LastName(long segment, byte[]? to) => to is null ? NameOf(segment, Index, []) : NameOf(segment, Data, to);

    private static byte[] IndexStart(long segment, long time)
    {
        var name = NameOf(segment, Index, stackalloc byte[sizeof(long)]);
        BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(DataPrefix), time);
        return name;
    }

    private Entry? Find(ReadOnlySpan<byte> key, long oldestSegment) =>
        SegmentOf(_retention.TimeOf(key)) is var segment && segment >= oldestSegment && _entries.Find(DataName(segment, key)) is { } entry
            ? new(key.ToArray(), entry.Value, entry.Timestamp)
            : null;

    private IEnumerable<Entry> RangeOf(long segment, byte[]? from, byte[]? to, int limit) =>
        _entries.Range(NameOf(segment, Data, from), LastName(segment, to), limit).Select(WithoutPrefix);

    private long KeysOf(long entries) => Math.Max(0, entries - 1) / (_retention.IsIndexed ? 2 : 1);

    private long SegmentOf(long time) => time / _retention.SegmentMilliseconds;

    private (long First, long Last) SegmentRange(long from, long to) =>
        from > to ? (0, -1) : (Math.Max(_oldestSegment, SegmentOf(from)), SegmentOf(Math.Min(to, Newest)));

    private IEnumerable<long> Segments(long from, long to)
    {
        for (var segment = SegmentRange(from, to).First; segment <= SegmentRange(from, to).Last; segment++)
            yield return segment;
    }

    // Advances the store's time to that of the key. Returns false if the key's segment has expired.
    private bool TryAdvance(ReadOnlySpan<byte> key, out long segment)
    {
        var time = _retention.TimeOf(key);
        segment = SegmentOf(time);
        if (time <= Newest)
            return segment >= OldestWritable;
        Newest = time;
        // After a crash, the header must cover every segment that has data.
        if (segment != SegmentOf(_savedNewest))
            SaveHeader();
        if (_retention.OldestSegment(time) is var oldest && oldest > _oldestSegment)
        {
            _oldestSegment = oldest;
            _filters.RemoveBefore(oldest);
            if (_deferredFrom is null)
                RemoveExpired();
        }
        return segment >= OldestWritable;
    }

    private void RemoveExpired()
    {
        if (_findOldestNeeded is null)
        {
            RemoveUntil(_oldestSegment);
            return;
        }
        RemoveUntil(Math.Min(_oldestSegment, SegmentOf(_findOldestNeeded())));
        if (_lastExpiry.OldestSegment == _oldestSegment)
            return;
        // The segments that have just expired are always held, because the two sides of a join never advance at the same moment.
        if (Count - _lastExpiry.Count > MaxHeldEntries)
            RemoveUntil(_lastExpiry.OldestSegment);
        _lastExpiry = (_oldestSegment, _removedUntil >= _lastExpiry.OldestSegment ? Count : _lastExpiry.Count);
    }

    private void RemoveUntil(long segment)
    {
        if (segment <= _removedUntil)
            return;
        _entries.RemoveRange(NameOf(_removedUntil, Data, []), NameOf(segment, Data, []));
        _removedUntil = segment;
    }

    private void SaveHeader()
    {
        _entries.Put(HeaderName, _layout, Newest);
        _savedNewest = Newest;
    }

    private void CopyTo(IEngineEntries target, Entry? header)
    {
        if (header is not null && header.Value is not [Format, ..])
            throw new StateStoreException(
                "The local state was written by a newer version of this library. Delete it with KafkaStreams.CleanUp, or use that version."
            );
        var copy = new SegmentedEntries(target, _retention);
        foreach (var entry in _entries.Snapshot(null, null))
        {
            if (header is null)
                copy.Load(entry.Key, entry.Value, entry.Timestamp);
            else if (IsData(entry.Key))
                copy.Load(entry.Key.AsSpan(DataPrefix), entry.Value, entry.Timestamp);
        }
        copy.Newest = Math.Max(copy.Newest, header?.Timestamp ?? long.MinValue);
        copy.SaveHeader();
    }

    // Both results are valid until the next call of either method.
    private ReadOnlySpan<byte> DataName(long segment, ReadOnlySpan<byte> key) => Name(segment, Data, DataPrefix, key);

    private ReadOnlySpan<byte> IndexName(long segment, ReadOnlySpan<byte> key)
    {
        var name = Name(segment, Index, IndexPrefix, key);
        BinaryPrimitives.WriteInt64BigEndian(name[DataPrefix..], _retention.TimeOf(key));
        key[^sizeof(long)..].CopyTo(name[(DataPrefix + sizeof(long))..]);
        return name;
    }

    private Span<byte> Name(long segment, byte kind, int prefix, ReadOnlySpan<byte> key)
    {
        if (_name.Length < prefix + key.Length)
            _name = new byte[2 * (prefix + key.Length)];
        BinaryPrimitives.WriteInt64BigEndian(_name, segment);
        _name[sizeof(long)] = kind;
        key.CopyTo(_name.AsSpan(prefix));
        return _name.AsSpan(0, prefix + key.Length);
    }
}
