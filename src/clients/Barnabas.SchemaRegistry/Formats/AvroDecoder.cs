using System.Buffers;
using System.Text;
using Avro;
using Decoder = Avro.IO.Decoder;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>
/// Adapts <see cref="AvroReader"/> to Apache.Avro's readers. Validates lengths and counts before allocating. Each thread reuses one instance.
/// </summary>
internal sealed class AvroDecoder : Decoder
{
    // The allowance per record for items that occupy no bytes, such as nulls and empty records.
    private const int MaxItemsWithoutBytes = 1000;

    [ThreadStatic]
    private static AvroDecoder? s_threadInstance;

    private byte[] _data = [];
    private int _at;
    private int _end;
    private long _itemsLeft;

    private int Left => _end - _at;

    /// <summary>Reads a record with an Apache.Avro reader, which cannot take a span.</summary>
    public static T Read<T>(Avro.Generic.DatumReader<T> reader, ReadOnlySpan<byte> data)
    {
        var decoder = s_threadInstance ??= new();
        var copy = ArrayPool<byte>.Shared.Rent(data.Length);
        try
        {
            data.CopyTo(copy);
            (decoder._data, decoder._at, decoder._end, decoder._itemsLeft) = (copy, 0, data.Length, data.Length + MaxItemsWithoutBytes);
            return reader.Read(default!, decoder);
        }
        catch (InvalidDataException error)
        {
            throw new AvroException(error.Message, error);
        }
        finally
        {
            decoder._data = [];
            ArrayPool<byte>.Shared.Return(copy);
        }
    }

    public void ReadNull() { }

    public bool ReadBoolean() => Take(1)[0] != 0;

    public int ReadInt()
    {
        var value = ReadLong();
        return value is >= int.MinValue and <= int.MaxValue ? (int)value : throw new AvroException($"an int before byte {_at} is too large");
    }

    public long ReadLong()
    {
        var reader = new AvroReader(_data.AsSpan(_at, Left));
        var value = reader.ReadLong();
        _at = _end - reader.Remaining;
        return value;
    }

    public float ReadFloat() => new AvroReader(Take(sizeof(float))).ReadFloat();

    public double ReadDouble() => new AvroReader(Take(sizeof(double))).ReadDouble();

    public byte[] ReadBytes() => TakeCounted().ToArray();

    public string ReadString() => Encoding.UTF8.GetString(TakeCounted());

    public int ReadEnum() => ReadInt();

    public long ReadArrayStart() => ReadBlock();

    public long ReadArrayNext() => ReadBlock();

    public long ReadMapStart() => ReadBlock();

    public long ReadMapNext() => ReadBlock();

    public int ReadUnionIndex()
    {
        AvroEncoder.EnsureStackSpace();
        return ReadInt();
    }

    public void ReadFixed(byte[] buffer) => ReadFixed(buffer, 0, buffer.Length);

    public void ReadFixed(byte[] buffer, int start, int length) => Take(length).CopyTo(buffer.AsSpan(start, length));

    public void SkipNull() { }

    public void SkipBoolean() => Take(1);

    public void SkipInt() => ReadLong();

    public void SkipLong() => ReadLong();

    public void SkipFloat() => Take(sizeof(float));

    public void SkipDouble() => Take(sizeof(double));

    public void SkipBytes() => TakeCounted();

    public void SkipString() => TakeCounted();

    public void SkipEnum() => ReadLong();

    public void SkipUnionIndex() => ReadLong();

    public void SkipFixed(int len) => Take(len);

    private ReadOnlySpan<byte> Take(long count)
    {
        if (count < 0 || count > Left)
            throw new AvroException($"a value at byte {_at} has length {count}, and the record ends at byte {_end}");
        _at += (int)count;
        return _data.AsSpan(_at - (int)count, (int)count);
    }

    private ReadOnlySpan<byte> TakeCounted() => Take(ReadLong());

    private long ReadBlock()
    {
        AvroEncoder.EnsureStackSpace();
        var count = ReadLong();
        if (count < 0)
        {
            // A negative count is followed by the block size in bytes, which is needed only for skipping.
            ReadLong();
            count = -count;
        }
        if (count < 0 || count > _itemsLeft)
            throw new AvroException($"an array or map at byte {_at} claims {(ulong)count} items");
        _itemsLeft -= count;
        return count;
    }
}
