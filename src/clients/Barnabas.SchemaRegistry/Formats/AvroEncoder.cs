using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Avro;
using Encoder = Avro.IO.Encoder;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Writes Avro's binary encoding directly into the producer's buffer. Each thread reuses one instance.</summary>
internal sealed class AvroEncoder : Encoder
{
    private const int MaxVarintBytes = 10;

    [ThreadStatic]
    private static AvroEncoder? s_threadInstance;

    private IBufferWriter<byte> _output = null!;

    public static AvroEncoder For(IBufferWriter<byte> output)
    {
        var encoder = s_threadInstance ??= new();
        encoder._output = output;
        return encoder;
    }

    public void WriteNull() { }

    public void WriteBoolean(bool value) => WriteByte(value ? (byte)1 : (byte)0);

    public void WriteInt(int value) => WriteLong(value);

    public void WriteLong(long value)
    {
        var bytes = _output.GetSpan(MaxVarintBytes);
        var rest = (ulong)((value << 1) ^ (value >> 63));
        var count = 0;
        for (; rest >= 0x80; rest >>= 7)
            bytes[count++] = (byte)(rest | 0x80);
        bytes[count++] = (byte)rest;
        _output.Advance(count);
    }

    public void WriteFloat(float value)
    {
        BinaryPrimitives.WriteSingleLittleEndian(_output.GetSpan(sizeof(float)), value);
        _output.Advance(sizeof(float));
    }

    public void WriteDouble(double value)
    {
        BinaryPrimitives.WriteDoubleLittleEndian(_output.GetSpan(sizeof(double)), value);
        _output.Advance(sizeof(double));
    }

    public void WriteBytes(byte[] value) => WriteBytes(value, 0, value.Length);

    public void WriteBytes(byte[] value, int offset, int length)
    {
        WriteLong(length);
        WriteFixed(value, offset, length);
    }

    public void WriteString(string value)
    {
        WriteLong(Encoding.UTF8.GetByteCount(value));
        Encoding.UTF8.GetBytes(value, _output);
    }

    public void WriteEnum(int value) => WriteLong(value);

    public void SetItemCount(long value)
    {
        if (value > 0)
            WriteLong(value);
    }

    public void StartItem() { }

    public void WriteArrayStart() => EnsureStackSpace();

    public void WriteArrayEnd() => WriteByte(0);

    public void WriteMapStart() => EnsureStackSpace();

    public void WriteMapEnd() => WriteByte(0);

    public void WriteUnionIndex(int value)
    {
        EnsureStackSpace();
        WriteLong(value);
    }

    public void WriteFixed(byte[] data) => WriteFixed(data, 0, data.Length);

    public void WriteFixed(byte[] data, int start, int len) => _output.Write(data.AsSpan(start, len));

    public void Flush() { }

    /// <summary>Guards against stack overflow. All recursive data passes through a union, array or map.</summary>
    public static void EnsureStackSpace()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new AvroException("the data is nested too deeply");
    }

    private void WriteByte(byte value)
    {
        _output.GetSpan(1)[0] = value;
        _output.Advance(1);
    }
}
