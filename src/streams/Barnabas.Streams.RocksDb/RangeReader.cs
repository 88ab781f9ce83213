using Barnabas.Streams.State;
using RocksDbSharp;

namespace Barnabas.Streams;

/// <summary>Reads key ranges of a database with one iterator, because opening an iterator costs more than a short read. Not thread-safe.</summary>
internal sealed class RangeReader(RocksDb database)
{
    // An iterator keeps the memtables and files that it was opened on, even after they are flushed or compacted.
    private const int MaxReadsPerIterator = 1_024;

    private readonly ReadOptions _options = new();

    // Pinned: the iterator refers to its upper bound, which may change before each seek.
    private byte[] _bound = [];
    private Iterator? _iterator;
    private bool _isBounded;
    private int _reads;

    /// <summary>Throws if an iterator has failed. A file that cannot be read must not look like the end of the range.</summary>
    public static void CheckStatus(Iterator iterator) => Native.Instance.rocksdb_iter_get_error(iterator.Handle);

    /// <summary>The entries from <paramref name="from"/>, inclusive, to <paramref name="end"/>, exclusive, except those that a buffer has changed.</summary>
    public List<Entry> Read(byte[]? from, byte[]? end, int limit, EntryBuffer buffer)
    {
        var (found, iterator) = (new List<Entry>(), IteratorUntil(end));
        for (iterator.Seek(from ?? []); iterator.Valid(); iterator.Next())
        {
            var key = iterator.GetKeySpan();
            if (buffer.HasChanged(key))
                continue;
            found.Add(RocksDbDatabase.Read(key, iterator.GetValueSpan()));
            if (found.Count == limit)
                break;
        }
        CheckStatus(iterator);
        return found;
    }

    /// <summary>Closes the iterator. Call it whenever the database changes, because an iterator does not see later writes.</summary>
    public void Release()
    {
        _iterator?.Dispose();
        (_iterator, _reads) = (null, 0);
    }

    // With an upper bound the iterator does not step over the deleted keys after the range.
    private unsafe Iterator IteratorUntil(byte[]? end)
    {
        if (++_reads > MaxReadsPerIterator || _isBounded != (end is not null) || end?.Length > _bound.Length)
            Release();
        _isBounded = end is not null;
        if (end?.Length > _bound.Length)
            _bound = GC.AllocateArray<byte>(2 * end.Length, pinned: true);
        end?.CopyTo(_bound, 0);
        fixed (byte* bound = _bound)
            _options.SetIterateUpperBound(_isBounded ? bound : null, (ulong)(end?.Length ?? 0));
        return _iterator ??= database.NewIterator(readOptions: _options);
    }
}
