using System.Text;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Encodes the binary format. The code that builds a message limits its depth.</summary>
internal sealed class WireEncoder
{
    private const int MaxVarintBytes = 10;

    private readonly List<byte> _output = new(256);

    public static byte[] Encode(DynamicMessage message)
    {
        var encoder = new WireEncoder();
        encoder.WriteFields(message);
        return [.. encoder._output];
    }

    /// <summary>Returns the wire type of one value that is not packed.</summary>
    public static WireType WireTypeOf(ProtoField field) =>
        field.Kind switch
        {
            _ when field.IsDelimited => WireType.StartGroup,
            FieldKind.String or FieldKind.Bytes or FieldKind.Message => WireType.LengthDelimited,
            FieldKind.Float or FieldKind.Fixed32 or FieldKind.Sfixed32 => WireType.Fixed32,
            FieldKind.Double or FieldKind.Fixed64 or FieldKind.Sfixed64 => WireType.Fixed64,
            _ => WireType.Varint,
        };

    private void WriteFields(DynamicMessage message)
    {
        foreach (var (field, value) in message.ListFields())
        {
            if (value is List<object> items && !field.IsPacked)
            {
                foreach (var item in items)
                    WriteField(field, item);
            }
            else
            {
                WriteField(field, value);
            }
        }
    }

    private void WriteField(ProtoField field, object value)
    {
        var wireType = field.IsPacked ? WireType.LengthDelimited : WireTypeOf(field);
        WriteTag(field, wireType);
        var start = _output.Count;
        WriteValue(field, value);
        if (wireType == WireType.LengthDelimited)
            InsertVarint(start, (ulong)(_output.Count - start));
        else if (wireType == WireType.StartGroup)
            WriteTag(field, WireType.EndGroup);
    }

    private void WriteValue(ProtoField field, object value)
    {
        switch (value)
        {
            case DynamicMessage message:
                WriteFields(message);
                break;
            case List<object> packed:
                foreach (var item in packed)
                    WriteValue(field, item);
                break;
            case string text:
                _output.AddRange(Encoding.UTF8.GetBytes(text));
                break;
            case byte[] bytes:
                _output.AddRange(bytes);
                break;
            default:
                WriteBits(WireTypeOf(field), ToBits(field.Kind, value));
                break;
        }
    }

    private static ulong ToBits(FieldKind kind, object value) =>
        value switch
        {
            int number => kind == FieldKind.Sint32 ? (uint)((number << 1) ^ (number >> 31)) : (ulong)number,
            long number => (ulong)(kind == FieldKind.Sint64 ? (number << 1) ^ (number >> 63) : number),
            uint number => number,
            bool flag => flag ? 1UL : 0,
            float number => BitConverter.SingleToUInt32Bits(number),
            double number => BitConverter.DoubleToUInt64Bits(number),
            _ => (ulong)value,
        };

    private void WriteBits(WireType wireType, ulong bits)
    {
        if (wireType == WireType.Varint)
        {
            InsertVarint(_output.Count, bits);
            return;
        }
        for (var shift = 0; shift < (wireType == WireType.Fixed32 ? 32 : 64); shift += 8)
            _output.Add((byte)(bits >> shift));
    }

    private void WriteTag(ProtoField field, WireType wireType) => InsertVarint(_output.Count, Google.Protobuf.WireFormat.MakeTag(field.Number, wireType));

    private void InsertVarint(int position, ulong value)
    {
        Span<byte> bytes = stackalloc byte[MaxVarintBytes];
        var count = 0;
        for (; value >= 0x80; value >>= 7)
            bytes[count++] = (byte)(value | 0x80);
        bytes[count++] = (byte)value;
        _output.InsertRange(position, bytes[..count]);
    }
}
