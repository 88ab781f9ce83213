using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Barnabas.Connect.Storage.Thrift;

/// <summary>Thrift's compact protocol, for the types that Parquet's metadata uses.</summary>
internal static class CompactProtocol
{
    private const int MaxDepth = 32;
    private const int True = 1;
    private const int False = 2;

    // Indexed by the compact protocol's codes.
    private static readonly ThriftType[] Types =
    [
        ThriftType.Stop,
        ThriftType.Bool,
        ThriftType.Bool,
        ThriftType.Byte,
        ThriftType.Int16,
        ThriftType.Int32,
        ThriftType.Int64,
        ThriftType.Double,
        ThriftType.Binary,
        ThriftType.List,
        ThriftType.Set,
        ThriftType.Map,
        ThriftType.Struct,
    ];

    public static void Write(IBufferWriter<byte> output, ThriftStruct structure)
    {
        var previous = 0;
        foreach (var (id, value) in structure.Fields)
        {
            var code = value is false ? False : Array.IndexOf(Types, ThriftStruct.TypeOf(value));
            output.Write([(byte)(id - previous <= 15 ? (id - previous) << 4 | code : code)]);
            if (id - previous > 15)
                WriteValue(output, id);
            if (value is not bool)
                WriteValue(output, value);
            previous = id;
        }
        output.Write([(byte)0]);
    }

    public static void WriteVarint(IBufferWriter<byte> output, ulong value)
    {
        var span = output.GetSpan(10);
        var length = 0;
        for (; value >= 0x80; value >>= 7)
            span[length++] = (byte)(value | 0x80);
        span[length++] = (byte)value;
        output.Advance(length);
    }

    /// <exception cref="InvalidDataException">The data is malformed.</exception>
    public static ThriftStruct Read(ReadOnlySpan<byte> data) => ReadStruct(ref data, 0);

    /// <summary>Reads a zigzag-encoded integer, which Avro encodes in the same way.</summary>
    /// <exception cref="InvalidDataException">The data is truncated.</exception>
    public static long ReadInteger(ref ReadOnlySpan<byte> data) => ReadVarint(ref data) is var zigzag ? (long)(zigzag >> 1) ^ -(long)(zigzag & 1) : 0;

    /// <exception cref="InvalidDataException">The data is truncated.</exception>
    public static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> data, long count)
    {
        if ((ulong)count > (ulong)data.Length)
            throw new InvalidDataException("The metadata is truncated.");
        var taken = data[..(int)count];
        data = data[(int)count..];
        return taken;
    }

    private static void WriteValue(IBufferWriter<byte> output, object value)
    {
        switch (value)
        {
            case sbyte number:
                output.Write([(byte)number]);
                break;
            case short or int or long:
                var integer = ((IConvertible)value).ToInt64(null);
                WriteVarint(output, (ulong)((integer << 1) ^ (integer >> 63)));
                break;
            case string or byte[]:
                var bytes = value as byte[] ?? Encoding.UTF8.GetBytes((string)value);
                WriteVarint(output, (ulong)bytes.Length);
                output.Write(bytes);
                break;
            case ThriftList list:
                output.Write([(byte)(Math.Min(list.Items.Count, 15) << 4 | Array.IndexOf(Types, list.ItemType))]);
                if (list.Items.Count >= 15)
                    WriteVarint(output, (ulong)list.Items.Count);
                foreach (var item in list.Items)
                    WriteValue(output, item);
                break;
            default:
                Write(output, (ThriftStruct)value);
                break;
        }
    }

    private static ThriftStruct ReadStruct(ref ReadOnlySpan<byte> data, int depth)
    {
        var structure = new ThriftStruct();
        for (short id = 0; Take(ref data, 1)[0] is not 0 and var header; )
        {
            id = (short)(header >> 4 == 0 ? ReadInteger(ref data) : id + (header >> 4));
            structure[id] = (header & 15) is True or False ? (header & 15) == True : ReadValue(ref data, header & 15, depth + 1);
        }
        return structure;
    }

    private static object ReadValue(ref ReadOnlySpan<byte> data, int code, int depth) =>
        (depth < MaxDepth ? Types.ElementAtOrDefault(code) : ThriftType.Stop) switch
        {
            ThriftType.Bool => Take(ref data, 1)[0] == True,
            ThriftType.Byte => (sbyte)Take(ref data, 1)[0],
            ThriftType.Int16 => (short)ReadInteger(ref data),
            ThriftType.Int32 => (int)ReadInteger(ref data),
            ThriftType.Int64 => ReadInteger(ref data),
            ThriftType.Double => BinaryPrimitives.ReadDoubleLittleEndian(Take(ref data, sizeof(double))),
            ThriftType.Binary => ReadBytes(ref data),
            ThriftType.List or ThriftType.Set => ReadList(ref data, depth),
            ThriftType.Struct => ReadStruct(ref data, depth),
            _ => throw new InvalidDataException("The metadata has an unknown type or is nested too deeply."),
        };

    private static byte[] ReadBytes(ref ReadOnlySpan<byte> data)
    {
        var length = (long)ReadVarint(ref data);
        return Take(ref data, length).ToArray();
    }

    private static ThriftList ReadList(ref ReadOnlySpan<byte> data, int depth)
    {
        var header = Take(ref data, 1)[0];
        List<object> items = [];
        for (var left = header >> 4 == 15 ? ReadVarint(ref data) : (ulong)(header >> 4); left > 0; left--)
            items.Add(ReadValue(ref data, header & 15, depth + 1));
        return new(Types.ElementAtOrDefault(header & 15), items);
    }

    private static ulong ReadVarint(ref ReadOnlySpan<byte> data)
    {
        ulong value = 0;
        for (var shift = 0; ; shift += 7)
        {
            var next = Take(ref data, 1)[0];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return value;
        }
    }
}
