using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Barnabas.Connect.Storage.Formats.Parquet;

/// <summary>
/// The non-null values of a column chunk, each in its plain encoding. They are kept as indexes into a dictionary until that has too many entries.
/// </summary>
/// <param name="maxEntries">The limit of the dictionary, at most 65,536.</param>
internal sealed class ColumnValues(int maxEntries)
{
    private const int MaxDictionaryBytes = 1 << 20;

    // The distinct values while there is a dictionary, and then all values.
    private byte[] _plain = new byte[64];
    private int _length;
    private readonly List<int> _entryEnds = [];
    private readonly List<ushort> _indexes = [];

    // An open-addressing hash table of entry numbers, from 1.
    private int[] _table = new int[64];
    private long _plainBytes;

    public int Count { get; private set; }

    public bool HasDictionary { get; private set; } = maxEntries > 0;

    public int EntryCount => _entryEnds.Count;

    /// <summary>The dictionary's entries, or all values if there is no dictionary.</summary>
    public ReadOnlySpan<byte> Plain => _plain.AsSpan(0, _length);

    public int IndexBits => Math.Max(1, RunLengthEncoding.BitWidth(EntryCount - 1));

    public ReadOnlySpan<ushort> Indexes => CollectionsMarshal.AsSpan(_indexes);

    /// <summary>Returns the space for the next value.</summary>
    public Span<byte> GetSpan(int length)
    {
        if (_length + length > _plain.Length)
            Array.Resize(ref _plain, Math.Max(_length + length, _plain.Length * 2));
        return _plain.AsSpan(_length, length);
    }

    /// <summary>Adds the value that has been written to <see cref="GetSpan"/>.</summary>
    public void Add(int length)
    {
        Count++;
        _plainBytes += length;
        if (HasDictionary)
        {
            var value = _plain.AsSpan(_length, length);
            ref var slot = ref Find(value);
            if (slot > 0)
            {
                _indexes.Add((ushort)(slot - 1));
                return;
            }
            if (EntryCount < maxEntries && Plain.Length + value.Length <= MaxDictionaryBytes)
            {
                _indexes.Add((ushort)EntryCount);
                _entryEnds.Add(Plain.Length + value.Length);
                slot = EntryCount;
            }
            else
            {
                DropDictionary();
                value.CopyTo(GetSpan(length));
            }
        }

        _length += length;
        if (EntryCount * 2 > _table.Length)
            Grow();
    }

    /// <summary>Drops a dictionary that would not save space.</summary>
    public void Finish()
    {
        if (HasDictionary && Plain.Length + ((long)Count * IndexBits / 8) >= _plainBytes)
            DropDictionary();
    }

    /// <summary>Starts the next chunk. A column whose dictionary has been dropped does not try again.</summary>
    public void Clear()
    {
        _entryEnds.Clear();
        _indexes.Clear();
        Array.Clear(_table);
        (Count, _length, _plainBytes) = (0, 0, 0);
    }

    private ReadOnlySpan<byte> Entry(ReadOnlySpan<byte> entries, int index) => entries[(index == 0 ? 0 : _entryEnds[index - 1]).._entryEnds[index]];

    // The hash is randomized, so that no producer can make the lookups collide.
    private ref int Find(ReadOnlySpan<byte> value)
    {
        int hash;
        if (value.Length == sizeof(long))
        {
            hash = HashCode.Combine(BinaryPrimitives.ReadInt32LittleEndian(value), BinaryPrimitives.ReadInt32LittleEndian(value[4..]));
        }
        else
        {
            var bytes = new HashCode();
            bytes.AddBytes(value);
            hash = bytes.ToHashCode();
        }
        for (; ; hash++)
        {
            ref var slot = ref _table[hash & (_table.Length - 1)];
            if (slot == 0 || Entry(Plain, slot - 1).SequenceEqual(value))
                return ref slot;
        }
    }

    private void Grow()
    {
        _table = new int[_table.Length * 4];
        for (var index = 0; index < EntryCount; index++)
            Find(Entry(Plain, index)) = index + 1;
    }

    private void DropDictionary()
    {
        var entries = _plain;
        (_plain, _length) = (new byte[_plainBytes], 0);
        foreach (var index in _indexes)
        {
            var entry = Entry(entries, index);
            entry.CopyTo(_plain.AsSpan(_length));
            _length += entry.Length;
        }

        _entryEnds.Clear();
        _indexes.Clear();
        (_table, HasDictionary) = ([], false);
    }
}
