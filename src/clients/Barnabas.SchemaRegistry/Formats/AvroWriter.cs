using System.Buffers.Binary;
using System.Text;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Writes Avro's binary encoding to a growing buffer. Not thread-safe.</summary>
internal class AvroWriter
{
    private byte[] _buffer = new byte[256];

    public int Length { get; private set; }

    public ReadOnlySpan<byte> WrittenSpan => _buffer.AsSpan(0, Length);

    public void Truncate(int length) => Length = Math.Min(Length, length);

    public void WriteBoolean(bool value) => Append(1)[0] = value ? (byte)1 : (byte)0;

    /// <summary>Writes a long, an int, an index or a block count.</summary>
    public void WriteLong(long value)
    {
        var zigzag = (ulong)((value << 1) ^ (value >> 63));
        for (; zigzag >= 0x80; zigzag >>= 7)
            Append(1)[0] = (byte)(zigzag | 0x80);
        Append(1)[0] = (byte)zigzag;
    }

    public void WriteFloat(float value) => BinaryPrimitives.WriteSingleLittleEndian(Append(sizeof(float)), value);

    public void WriteDouble(double value) => BinaryPrimitives.WriteDoubleLittleEndian(Append(sizeof(double)), value);

    public void WriteString(string value)
    {
        var size = Encoding.UTF8.GetByteCount(value);
        WriteLong(size);
        Encoding.UTF8.GetBytes(value, Append(size));
    }

    public void WriteBytes(ReadOnlySpan<byte> value)
    {
        WriteLong(value.Length);
        WriteFixed(value);
    }

    public void WriteFixed(ReadOnlySpan<byte> value) => value.CopyTo(Append(value.Length));

    private Span<byte> Append(int size)
    {
        var end = checked(Length + size);
        if (end > _buffer.Length)
            Array.Resize(ref _buffer, Math.Max(end, (int)Math.Min(2L * _buffer.Length, Array.MaxLength)));
        Length = end;
        return _buffer.AsSpan(end - size, size);
    }
}
