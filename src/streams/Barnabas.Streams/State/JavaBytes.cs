using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Barnabas.Streams.State;

/// <summary>Writes numbers and arrays as Java's buffers do.</summary>
internal readonly struct JavaWriter(IBufferWriter<byte> output)
{
    public void Byte(byte number) => output.Write([number]);

    public void Int32(int number)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), number);
        output.Advance(sizeof(int));
    }

    public void Int64(long number)
    {
        BinaryPrimitives.WriteInt64BigEndian(output.GetSpan(sizeof(long)), number);
        output.Advance(sizeof(long));
    }

    /// <summary>Writes a length-prefixed array. The length is -1 for null.</summary>
    public void Array(byte[]? array)
    {
        Int32(array?.Length ?? -1);
        output.Write(array);
    }

    public void Text(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        Int32(length);
        output.Advance(Encoding.UTF8.GetBytes(text, output.GetSpan(length)));
    }
}

/// <summary>Reads the format that <c>JavaWriter</c> writes.</summary>
internal ref struct JavaReader(ReadOnlySpan<byte> data)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = data;

    public byte Byte()
    {
        var number = Rest[0];
        Rest = Rest[1..];
        return number;
    }

    public int Int32()
    {
        var number = BinaryPrimitives.ReadInt32BigEndian(Rest);
        Rest = Rest[sizeof(int)..];
        return number;
    }

    public long Int64()
    {
        var number = BinaryPrimitives.ReadInt64BigEndian(Rest);
        Rest = Rest[sizeof(long)..];
        return number;
    }

    public byte[]? Array() => Array(Int32());

    public byte[]? Array(int length)
    {
        if (length < 0)
            return null;
        var array = Rest[..length].ToArray();
        Rest = Rest[length..];
        return array;
    }

    public string Text() => Encoding.UTF8.GetString(Array()!);
}
