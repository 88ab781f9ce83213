using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Journaling;

/// <summary>The location of an append in its log.</summary>
/// <param name="Token">Identifies the log's <see cref="JournalMarker"/>.</param>
/// <param name="BaseOffset">The base offset of the segment.</param>
/// <param name="Position">The position in the segment file.</param>
internal readonly record struct JournalAddress(long Token, long BaseOffset, int Position);

/// <summary>An append that was read from the journal, whose bytes are at <paramref name="JournalPosition"/>, or a receipt, which has no bytes.</summary>
internal readonly record struct JournalEntry(JournalAddress Address, long JournalPosition, int Length)
{
    /// <summary>The offset up to which a receipt shows its log to be durable; 0 for an append.</summary>
    public long DurableOffset => Length == 0 ? Address.BaseOffset : 0;
}

/// <summary>
/// The appends of one flush round, in the journal's format (docs/internals/durability.md). A frame fills whole blocks, so that a torn write cannot damage an
/// earlier frame. Not thread-safe.
/// </summary>
internal sealed class JournalFrame
{
    public const int BlockBytes = 4096;
    public const int MaxBytes = 1024 * 1024;

    // A frame starts with the checksum of its other bytes, this magic number and its length. An entry starts with its address and its length.
    private const int Magic = 0x424A_0001;
    private const int HeaderBytes = 12;
    private const int EntryHeaderBytes = 24;

    private readonly Memory<byte> _buffer;
    private int _length = HeaderBytes;

    /// <param name="capacity">A multiple of <see cref="BlockBytes"/>.</param>
    public JournalFrame(int capacity) => _buffer = AllocateAligned(capacity);

    /// <summary>Allocates uninitialized memory that is aligned for direct I/O.</summary>
    public static Memory<byte> AllocateAligned(int bytes)
    {
        var array = GC.AllocateUninitializedArray<byte>(bytes + BlockBytes, pinned: true);
        return array.AsMemory((int)(-Marshal.UnsafeAddrOfPinnedArrayElement(array, 0) & (BlockBytes - 1)), bytes);
    }

    /// <summary>Adds the entries of the frame at a position of the journal to a list.</summary>
    /// <param name="file">The journal.</param>
    /// <param name="position">The start of a block.</param>
    /// <param name="buffer">Scratch space of <see cref="MaxBytes"/>.</param>
    /// <param name="entries">Receives the entries.</param>
    /// <returns>The position of the next frame, or null if there is no intact frame at this one.</returns>
    public static long? Read(IDiskFile file, long position, Span<byte> buffer, List<JournalEntry> entries)
    {
        if (file.Read(buffer[..BlockBytes], position) < BlockBytes || BinaryPrimitives.ReadInt32BigEndian(buffer[4..]) != Magic)
            return null;
        var length = BinaryPrimitives.ReadInt32BigEndian(buffer[8..]);
        if (length is < HeaderBytes or > MaxBytes)
            return null;
        if (length > BlockBytes && file.Read(buffer[BlockBytes..length], position + BlockBytes) < length - BlockBytes)
            return null;
        if (BinaryPrimitives.ReadUInt32BigEndian(buffer) != Crc32C.Compute(buffer[4..length]))
            return null;
        for (var at = HeaderBytes; at + EntryHeaderBytes <= length; )
        {
            var entry = buffer[at..];
            var address = new JournalAddress(
                BinaryPrimitives.ReadInt64BigEndian(entry),
                BinaryPrimitives.ReadInt64BigEndian(entry[8..]),
                BinaryPrimitives.ReadInt32BigEndian(entry[16..])
            );
            var size = BinaryPrimitives.ReadInt32BigEndian(entry[20..]);
            at += EntryHeaderBytes;
            // The remains of an overwritten frame are record data, which can have any content.
            if (size < 0 || size > length - at)
                return null;
            entries.Add(new(address, position + at, size));
            at += size;
        }

        return position + Padded(length);
    }

    /// <returns>False if the frame is too full.</returns>
    public bool TryAdd(in JournalAddress address, ReadOnlySpan<byte> records)
    {
        var entry = _buffer.Span[_length..];
        if (entry.Length < EntryHeaderBytes + records.Length)
            return false;
        BinaryPrimitives.WriteInt64BigEndian(entry, address.Token);
        BinaryPrimitives.WriteInt64BigEndian(entry[8..], address.BaseOffset);
        BinaryPrimitives.WriteInt32BigEndian(entry[16..], address.Position);
        BinaryPrimitives.WriteInt32BigEndian(entry[20..], records.Length);
        records.CopyTo(entry[EntryHeaderBytes..]);
        _length += EntryHeaderBytes + records.Length;
        return true;
    }

    /// <summary>Records that a log is durable up to an offset, so that replay notices if an earlier frame is damaged. A full frame omits the receipt.</summary>
    public void AddReceipt(long token, long durableOffset) => TryAdd(new(token, durableOffset, 0), []);

    /// <summary>Completes the frame and starts an empty one. The result is valid until the next entry is added.</summary>
    public ReadOnlySpan<byte> Take()
    {
        var frame = _buffer.Span[..Padded(_length)];
        BinaryPrimitives.WriteInt32BigEndian(frame[4..], Magic);
        BinaryPrimitives.WriteInt32BigEndian(frame[8..], _length);
        BinaryPrimitives.WriteUInt32BigEndian(frame, Crc32C.Compute(frame[4.._length]));
        frame[_length..].Clear();
        _length = HeaderBytes;
        return frame;
    }

    private static int Padded(int length) => (length + BlockBytes - 1) / BlockBytes * BlockBytes;
}
