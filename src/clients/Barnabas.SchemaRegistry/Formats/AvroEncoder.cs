using System.Buffers;
using System.Runtime.CompilerServices;
using Avro;
using Encoder = Avro.IO.Encoder;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Adapts <see cref="AvroWriter"/> to Apache.Avro's writers. Each thread reuses one instance.</summary>
internal sealed class AvroEncoder : AvroWriter, Encoder
{
    private const int MaxRetainedBytes = 64 * 1024;

    [ThreadStatic]
    private static AvroEncoder? s_threadInstance;

    public static void Write<T>(Avro.Generic.DatumWriter<T> writer, T data, IBufferWriter<byte> output)
    {
        var encoder = s_threadInstance ?? new();
        s_threadInstance = null;
        encoder.Truncate(0);
        writer.Write(data, encoder);
        output.Write(encoder.WrittenSpan);
        s_threadInstance = encoder.Length <= MaxRetainedBytes ? encoder : null;
    }

    public void WriteNull() { }

    public void WriteInt(int value) => WriteLong(value);

    public void WriteBytes(byte[] value) => WriteBytes(value.AsSpan());

    public void WriteBytes(byte[] value, int offset, int length) => WriteBytes(value.AsSpan(offset, length));

    public void WriteEnum(int value) => WriteLong(value);

    public void SetItemCount(long value)
    {
        if (value > 0)
            WriteLong(value);
    }

    public void StartItem() { }

    public void WriteArrayStart() => EnsureStackSpace();

    public void WriteArrayEnd() => WriteLong(0);

    public void WriteMapStart() => EnsureStackSpace();

    public void WriteMapEnd() => WriteLong(0);

    public void WriteUnionIndex(int value)
    {
        EnsureStackSpace();
        WriteLong(value);
    }

    public void WriteFixed(byte[] data) => WriteFixed(data, 0, data.Length);

    public void WriteFixed(byte[] data, int start, int len) => WriteFixed(data.AsSpan(start, len));

    public void Flush() { }

    /// <summary>Guards against stack overflow. All recursive data passes through a union, array or map.</summary>
    public static void EnsureStackSpace()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new AvroException("the data is nested too deeply");
    }
}
