using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// A fixed-size map from record key to latest offset, for compaction. It stores a 128-bit hash of the key, so each entry takes 24 bytes and collisions are
/// negligible. A full map limits the range that one run compacts. Not thread-safe.
/// </summary>
internal sealed class OffsetMap
{
    /// <summary>Bytes of one slot: the hash and the offset.</summary>
    public const int BytesPerSlot = 24;

    private readonly Slot[] _slots;
    private readonly int _capacity;

    /// <summary>Creates an empty map.</summary>
    /// <param name="slots">The number of slots.</param>
    /// <param name="loadFactor">The maximum fraction of slots to fill (log.cleaner.io.buffer.load.factor).</param>
    public OffsetMap(int slots, double loadFactor)
    {
        _slots = new Slot[Math.Max(2, slots)];
        _capacity = (int)Math.Clamp(_slots.Length * loadFactor, 1, _slots.Length - 1);
    }

    /// <summary>The number of keys.</summary>
    public int Count { get; private set; }

    /// <summary>Whether no further key fits.</summary>
    public bool IsFull => Count >= _capacity;

    /// <summary>The percentage of slots in use.</summary>
    public double Utilization => 100.0 * Count / _slots.Length;

    /// <summary>Returns the number of slots for the expected key count, limited by the buffer size.</summary>
    public static int SlotsFor(long bufferBytes, long keys, double loadFactor)
    {
        var maxSlots = Math.Min(bufferBytes / BytesPerSlot, Array.MaxLength);
        var slots = Math.Min(maxSlots, (long)(keys / Math.Clamp(loadFactor, 0.01, 1.0)) + 2);
        return (int)Math.Max(2, slots);
    }

    /// <summary>Sets a key's offset. Offsets must be added in increasing order.</summary>
    /// <returns>False if the key is new and the map is full.</returns>
    public bool TryPut(ReadOnlySpan<byte> key, long offset)
    {
        var (high, low) = Hash(key);
        var at = Find(high, low);
        if (!_slots[at].IsUsed)
        {
            if (IsFull)
                return false;
            Count++;
        }
        _slots[at] = new Slot(high, low, offset + 1);
        return true;
    }

    /// <summary>Returns the key's latest offset, or -1 if the key is not in the map.</summary>
    public long Get(ReadOnlySpan<byte> key)
    {
        var (high, low) = Hash(key);
        return _slots[Find(high, low)].OffsetPlusOne - 1;
    }

    private int Find(ulong high, ulong low)
    {
        var at = (int)(low % (ulong)_slots.Length);
        while (_slots[at].IsUsed && (_slots[at].High != high || _slots[at].Low != low))
            at = at + 1 == _slots.Length ? 0 : at + 1;
        return at;
    }

    private static (ulong High, ulong Low) Hash(ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return (BinaryPrimitives.ReadUInt64LittleEndian(hash), BinaryPrimitives.ReadUInt64LittleEndian(hash[8..]));
    }

    private readonly record struct Slot(ulong High, ulong Low, long OffsetPlusOne)
    {
        public bool IsUsed => OffsetPlusOne != 0;
    }
}
