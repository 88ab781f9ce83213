using System.Buffers;
using System.Buffers.Binary;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.State;

/// <summary>A store with custom logic for restoring changelog records.</summary>
internal interface IRestoredStore
{
    void Restore(byte[] key, byte[]? value, long timestamp, IReadOnlyList<RecordHeader> headers);
}

/// <summary>A store that writes its changelog at commit time, after all other stores have been flushed.</summary>
internal interface IDeferredChangelogStore
{
    /// <summary>
    /// Whether enough changes are pending that the task should commit. The removal of an entry must not be written to the changelog before the result emitted
    /// for that entry has left the task.
    /// </summary>
    bool NeedsCommit { get; }

    void WriteChanges();
}

/// <summary>The untyped view of a suppression buffer.</summary>
internal interface ISuppressionBuffer
{
    /// <summary>The time of the oldest change, or <see cref="long.MaxValue"/> if the buffer is empty.</summary>
    long OldestTime { get; }
}

/// <summary>
/// The suppression buffer. Holds the latest change of each key, in the order in which the changes become due. The changelog stores each change with its record
/// context, in the same binary format as Kafka Streams for Java. If the store is on disk, only the oldest few keys are kept in memory. Not thread-safe.
/// </summary>
/// <remarks>Data: <c>0, key</c> with the changelog value, whose length is the entry's timestamp, and the source record. Index: <c>1, time, key</c>.</remarks>
internal sealed class ChangeBuffer<TKey, TValue>(IEntries entries, Serde<TKey> keys, Serde<TValue> values, LogChange? log, string changelog)
    : IDeferredChangelogStore,
        IRestoredStore,
        ISuppressionBuffer
{
    private const byte Data = 0;
    private const byte Index = 1;
    private const int IndexPrefix = 1 + sizeof(long);
    private const int PageSize = 128;
    private const int MaxUnloggedKeys = 4_096;
    private const int MaxHeldValueBytes = 256;
    private const string VersionHeader = "v";
    private const byte Version = 3;

    // Written in place of a length if the old value equals the prior value.
    private const int SameAsPrior = -2;

    private static readonly RecordHeader[] Headers = [new(VersionHeader, new byte[] { Version })];

    private readonly ArrayBufferWriter<byte> _buffer = new();

    // The changelog value of each changed key: null after a removal, and empty if it is too large to hold and must be read from the store.
    private readonly OrderedDictionary<byte[], byte[]?> _unwritten = new(ByteOrder.Instance);

    // All index entries up to _loadedUntil, which is null if there are no others.
    private readonly SortedSet<byte[]> _oldest = new(ByteOrder.Instance);
    private byte[]? _loadedUntil = [Index];
    private byte[] _name = [];

    // Null until it is first needed.
    private (long Count, long Bytes)? _size;
    private int _tableSize = JavaHashOrder.SmallestTable;

    /// <summary>
    /// Whether a change takes over the time and the last emitted value of the change that it replaces. If not, the store is written without a lookup, which is
    /// the main cost on disk. The time must then depend only on the key, and the size of the buffer must not be used.
    /// </summary>
    public bool MergesChanges { get; set; }

    public long Count => Size.Count;

    /// <summary>The size of the buffered changes, as Java's library counts it.</summary>
    public long Bytes => Size.Bytes;

    public bool NeedsCommit => _unwritten.Count >= MaxUnloggedKeys;

    public long OldestTime => Oldest() is { } name ? TimeOf(name) : long.MaxValue;

    private (long Count, long Bytes) Size =>
        _size ??= entries
            .Scan([Data], [Index])
            .Aggregate((Count: 0L, Bytes: 0L), (sum, entry) => (sum.Count + 1, sum.Bytes + Read(entry.Key[1..], entry.Value).Size));

    /// <summary>Buffers a change, replacing any buffered change for the same key.</summary>
    /// <param name="time">The timestamp from which the suppression time is measured.</param>
    /// <param name="record">The change.</param>
    /// <param name="origin">The origin of the record that caused the change.</param>
    public void Put(long time, in Record<TKey, Change<TValue>> record, RecordOrigin origin)
    {
        var key = keys.BytesOf(record.Key, _buffer, new SerializationContext(changelog, IsKey: true))!;
        var (old, now) = (BytesOf(record.Value.Old), BytesOf(record.Value.New));
        var before = MergesChanges ? Find(key) : null;
        var prior = before is null && MergesChanges ? old : before?.Prior;
        var waiting = new BufferedChange(before?.Time ?? time, key, prior, old, now, record.Timestamp, origin, record.Headers);
        Write(waiting);
        var loggedLength = _buffer.WrittenCount;
        if (origin.Source is { } source)
            WriteSource(source);
        Keep(waiting, _buffer.WrittenSpan, loggedLength, before);
        if (log is not null)
            _unwritten[key] = loggedLength <= MaxHeldValueBytes ? _buffer.WrittenSpan[..loggedLength].ToArray() : [];
    }

    /// <summary>Emits the oldest change, and then removes it. If its index entry is outdated, only that entry is removed.</summary>
    /// <param name="emit">Receives the change.</param>
    /// <param name="usesPrior">Whether its old value is the one that was last emitted. Java's library uses that of the last buffered update.</param>
    public void TakeOldest(Action<Record<TKey, Change<TValue>>, RecordOrigin> emit, bool usesPrior)
    {
        var name = Oldest()!;
        // An index entry is outdated after a crash of a buffer without a changelog, and after a change of the window size.
        if (Find(name[IndexPrefix..]) is not { } oldest || oldest.Time != TimeOf(name))
        {
            RemoveFromIndex(name);
            return;
        }
        var change = new Change<TValue>(ValueOf(oldest.New), ValueOf(usesPrior ? oldest.Prior : oldest.Old));
        emit(
            new(
                keys.Deserializer.Deserialize(oldest.Key, isNull: false, new SerializationContext(changelog, IsKey: true)),
                change,
                oldest.Timestamp,
                oldest.Headers
            ),
            oldest.Origin
        );
        Drop(oldest, name);
        if (log is not null)
            _unwritten[oldest.Key] = null;
    }

    /// <summary>Returns the last emitted value of a key that has a buffered change, or no value if the key is not buffered.</summary>
    public Maybe<Maybe<TValue>> PriorValueOf(TKey key) =>
        Find(keys.BytesOf(key, _buffer, new SerializationContext(changelog, IsKey: true))!) is { } waiting ? new(ValueOf(waiting.Prior), true) : default;

    public void WriteChanges()
    {
        foreach (var (key, value) in JavaHashOrder.Of(_unwritten, static change => HashOf(change.Key), ref _tableSize))
        {
            if (value is [] && entries.Find(DataNameOf(key)) is { } entry)
                log?.Invoke(key, new(entry.Value.AsMemory(0, (int)entry.Timestamp)), null, Headers);
            else
                log?.Invoke(key, value, null, value is null ? [] : Headers);
        }
        _unwritten.Clear();
    }

    public void Restore(byte[] key, byte[]? value, long timestamp, IReadOnlyList<RecordHeader> headers)
    {
        if (value is null)
        {
            if (Find(key) is { } waiting)
                Drop(waiting, IndexNameOf(waiting));
            return;
        }
        if (headers.LastOrDefault(header => header.Key == VersionHeader).Value is not { Length: 1 } version || version.Span[0] != Version)
            throw new SerializationException(
                $"{changelog} has a record in the format of Kafka Streams before 2.5. Run the application once with Kafka Streams for Java 2.5 or later."
            );
        Keep(Read(key, value), value, value.Length, Find(key));
    }

    // The sign bit is flipped so that negative times sort first.
    private static byte[] IndexNameOf(BufferedChange waiting)
    {
        var name = new byte[IndexPrefix + waiting.Key.Length];
        name[0] = Index;
        BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(1), waiting.Time ^ long.MinValue);
        waiting.Key.CopyTo(name, IndexPrefix);
        return name;
    }

    private static long TimeOf(byte[] indexName) => BinaryPrimitives.ReadInt64BigEndian(indexName.AsSpan(1)) ^ long.MinValue;

    // Valid until the next call.
    private ReadOnlySpan<byte> DataNameOf(byte[] key)
    {
        if (_name.Length <= key.Length)
            _name = new byte[2 * (1 + key.Length)];
        _name[0] = Data;
        key.CopyTo(_name, 1);
        return _name.AsSpan(0, 1 + key.Length);
    }

    private BufferedChange? Find(byte[] key) => entries.Find(DataNameOf(key)) is { } entry ? Read(key, entry.Value) : null;

    private byte[]? Oldest()
    {
        if (_oldest.Count == 0 && _loadedUntil is not null)
        {
            var page = entries.Range([.. _loadedUntil, 0], null, PageSize);
            _loadedUntil = page.Count == PageSize ? page[^1].Key : null;
            foreach (var entry in page)
                _oldest.Add(entry.Key);
        }
        return _oldest.Min;
    }

    private void Keep(BufferedChange waiting, ReadOnlySpan<byte> stored, int loggedLength, BufferedChange? before)
    {
        if (_size is var (count, bytes))
            _size = (count + (before is null ? 1 : 0), bytes + waiting.Size - (before?.Size ?? 0));
        if (before?.Time != waiting.Time)
            AddToIndex(IndexNameOf(waiting));
        entries.Put(DataNameOf(waiting.Key), stored, loggedLength);
        if (before is not null && before.Time != waiting.Time)
            RemoveFromIndex(IndexNameOf(before));
    }

    private void Drop(BufferedChange waiting, byte[] indexName)
    {
        if (_size is var (count, bytes))
            _size = (count - 1, bytes - waiting.Size);
        entries.Remove(DataNameOf(waiting.Key));
        RemoveFromIndex(indexName);
    }

    private void AddToIndex(byte[] name)
    {
        entries.Put(name, [], 0);
        if (_loadedUntil is not null && ByteOrder.Instance.Compare(name, _loadedUntil) > 0 || !_oldest.Add(name) || _oldest.Count <= 2 * PageSize)
            return;
        _oldest.Remove(_oldest.Max!);
        _loadedUntil = _oldest.Max!;
    }

    private void RemoveFromIndex(byte[] name)
    {
        entries.Remove(name);
        _oldest.Remove(name);
    }

    private byte[]? BytesOf(Maybe<TValue> value) =>
        value.HasValue ? values.BytesOf(value.Value, _buffer, new SerializationContext(changelog, IsKey: false)) : null;

    private Maybe<TValue> ValueOf(byte[]? value) =>
        value is null ? default : new(values.Deserializer.Deserialize(value, isNull: false, new SerializationContext(changelog, IsKey: false)), true);

    // Java's hash of an array of bytes.
    private static int HashOf(byte[] key)
    {
        var hash = 1;
        foreach (var one in key)
            hash = unchecked(31 * hash + (sbyte)one);
        return hash;
    }

    private void Write(BufferedChange waiting)
    {
        _buffer.ResetWrittenCount();
        var output = new JavaWriter(_buffer);
        new RecordContextBytes(waiting.Timestamp, waiting.Origin, waiting.Headers).Write(output);
        output.Array(waiting.Prior);
        if (waiting.Old is not null && waiting.HasSamePrior)
            output.Int32(SameAsPrior);
        else
            output.Array(waiting.Old);
        output.Array(waiting.New);
        output.Int64(waiting.Time);
    }

    // The source record is kept for dead letters, but is not part of the changelog.
    private void WriteSource(SourceRecord source)
    {
        var output = new JavaWriter(_buffer);
        output.Array(source.Key);
        output.Array(source.Value);
        RecordContextBytes.WriteHeaders(output, source.Headers);
    }

    private static BufferedChange Read(byte[] key, byte[] value)
    {
        var input = new JavaReader(value);
        var context = RecordContextBytes.Read(ref input);
        var prior = input.Array();
        var length = input.Int32();
        var old = length == SameAsPrior ? prior : input.Array(length);
        var now = input.Array();
        var time = input.Int64();
        var source = input.Rest.IsEmpty ? null : new SourceRecord(input.Array(), input.Array(), RecordContextBytes.ReadHeaders(ref input));
        return new BufferedChange(time, key, prior, old, now, context.Timestamp, context.Origin with { Source = source }, context.Headers);
    }

    /// <summary>A buffered change.</summary>
    /// <param name="Time">The timestamp from which the suppression time is measured.</param>
    /// <param name="Key">The key of its row.</param>
    /// <param name="Prior">The last emitted value.</param>
    /// <param name="Old">The value before the change.</param>
    /// <param name="New">The value after the change.</param>
    /// <param name="Timestamp">The timestamp of the record that caused the change.</param>
    /// <param name="Origin">The origin of that record.</param>
    /// <param name="Headers">Its headers.</param>
    private sealed record BufferedChange(
        long Time,
        byte[] Key,
        byte[]? Prior,
        byte[]? Old,
        byte[]? New,
        long Timestamp,
        RecordOrigin Origin,
        IReadOnlyList<RecordHeader> Headers
    )
    {
        public bool HasSamePrior => Prior is null ? Old is null : Old is not null && Prior.AsSpan().SequenceEqual(Old);

        /// <summary>The size in bytes, as Kafka Streams for Java calculates it.</summary>
        public long Size =>
            sizeof(long)
            + Key.Length
            + (Prior?.Length ?? 0)
            + (HasSamePrior ? 0 : Old?.Length ?? 0)
            + (New?.Length ?? 0)
            + 2 * sizeof(long)
            + Origin.Topic.Length
            + sizeof(int)
            + Headers.Sum(header => header.Key.Length + (header.Value?.Length ?? 0));
    }
}
