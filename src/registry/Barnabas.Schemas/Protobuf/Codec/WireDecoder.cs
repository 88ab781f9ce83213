using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace Barnabas.Schemas.Protobuf;

/// <summary>Decodes the binary format, and skips unknown fields. All calls share one memory limit. Not thread-safe.</summary>
internal sealed class WireDecoder(SymbolTable symbols, int? maxValues = null)
{
    private readonly RecordBudget _budget = new(maxValues);

    /// <summary>Whether to reject the values that Protobuf's parsers alter: integers that overflow 32 bits, and proto2 strings that are not UTF-8.</summary>
    public bool IsExact { get; init; }

    /// <summary>Called with the number of each field that its message does not declare, including extensions.</summary>
    public Action<ProtoMessage, int>? OnUndeclared { get; init; }

    /// <exception cref="InvalidDataException">The data is malformed or exceeds a limit.</exception>
    public DynamicMessage Decode(ProtoMessage type, ReadOnlySpan<byte> data)
    {
        var message = new DynamicMessage(type);
        ReadFields(message, ref data, group: null, depth: 1);
        return message;
    }

    // The message is null inside an unknown group.
    private void ReadFields(DynamicMessage? message, ref ReadOnlySpan<byte> data, int? group, int depth)
    {
        _budget.AddMessage(depth);
        while (!data.IsEmpty || group is not null)
        {
            var tag = ReadVarint(ref data);
            if (tag is < 8 or > uint.MaxValue)
                throw new InvalidDataException("The message has an invalid field number.");
            var (number, wireType) = ((int)(tag >> 3), (WireType)(tag & 7));
            if (wireType == WireType.EndGroup && number == group)
                return;
            if (OnUndeclared is not null && message is not null && message.Type.FindField(number) is null)
                OnUndeclared(message.Type, number);
            if (message is not null && (message.Type.FindField(number) ?? symbols.FindExtension(message.Type, number)) is { } field)
                ReadField(message, field, wireType, ref data, depth);
            else if (wireType == WireType.StartGroup)
                ReadFields(null, ref data, number, depth + 1);
            else if (wireType == WireType.LengthDelimited)
                ReadBytes(ref data);
            else
                ReadBits(wireType, ref data);
        }
    }

    private void ReadField(DynamicMessage message, ProtoField field, WireType wireType, ref ReadOnlySpan<byte> data, int depth)
    {
        if (field is { IsRepeated: true, IsNumeric: true } && wireType == WireType.LengthDelimited)
        {
            for (var packed = ReadBytes(ref data); !packed.IsEmpty; )
                message.Add(field, ReadScalar(field, ref packed));
        }
        else if (wireType != WireEncoder.WireTypeOf(field))
        {
            throw new InvalidDataException($"The field '{field.LocalName}' has the wire type {wireType}, which does not match its type {field.Type.Name}.");
        }
        else if (field.IsDelimited)
        {
            ReadFields(message.AddMessage(field), ref data, field.Number, depth + 1);
        }
        else if (field.Message is not null)
        {
            var nested = ReadBytes(ref data);
            ReadFields(message.AddMessage(field), ref nested, group: null, depth + 1);
        }
        else
        {
            message.Add(field, ReadScalar(field, ref data));
        }
    }

    private object ReadScalar(ProtoField field, ref ReadOnlySpan<byte> data)
    {
        _budget.AddValues(1);
        if (field.IsNumeric)
        {
            var bits = ReadBits(WireEncoder.WireTypeOf(field), ref data);
            return IsExact && Overflows(field.Kind, bits)
                ? throw new InvalidDataException($"The field '{field.LocalName}' is out of range for {field.Type.Name}.")
                : FromBits(field.Kind, bits);
        }
        var bytes = ReadBytes(ref data);
        _budget.AddBytes(bytes.Length);
        if (field.Kind == FieldKind.Bytes)
            return bytes.ToArray();
        if (!Utf8.IsValid(bytes) && (IsExact || (!field.File.IsProto2 && field.FindFeature("utf8_validation") != "NONE")))
            throw new InvalidDataException($"The field '{field.LocalName}' is not valid UTF-8.");
        return Encoding.UTF8.GetString(bytes);
    }

    private static bool Overflows(FieldKind kind, ulong bits) =>
        kind switch
        {
            FieldKind.Int32 or FieldKind.Enum => (long)bits != (int)bits,
            FieldKind.Uint32 or FieldKind.Sint32 => bits > uint.MaxValue,
            FieldKind.Bool => bits > 1,
            _ => false,
        };

    private static object FromBits(FieldKind kind, ulong bits) =>
        kind switch
        {
            FieldKind.Bool => bits != 0,
            FieldKind.Float => BitConverter.UInt32BitsToSingle((uint)bits),
            FieldKind.Double => BitConverter.UInt64BitsToDouble(bits),
            FieldKind.Sint32 => (int)((uint)bits >> 1) ^ -(int)(bits & 1),
            FieldKind.Sint64 => (long)(bits >> 1) ^ -(long)(bits & 1),
            FieldKind.Int64 or FieldKind.Sfixed64 => (long)bits,
            FieldKind.Uint32 or FieldKind.Fixed32 => (uint)bits,
            FieldKind.Uint64 or FieldKind.Fixed64 => bits,
            _ => (int)bits,
        };

    private static ulong ReadBits(WireType wireType, ref ReadOnlySpan<byte> data) =>
        wireType switch
        {
            WireType.Varint => ReadVarint(ref data),
            WireType.Fixed32 => BinaryPrimitives.ReadUInt32LittleEndian(Take(ref data, sizeof(uint))),
            WireType.Fixed64 => BinaryPrimitives.ReadUInt64LittleEndian(Take(ref data, sizeof(ulong))),
            _ => throw new InvalidDataException($"The message has the unexpected wire type {wireType}."),
        };

    private static ulong ReadVarint(ref ReadOnlySpan<byte> data)
    {
        ulong value = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Take(ref data, 1)[0];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return value;
        }
        throw new InvalidDataException("The message has a varint of more than ten bytes.");
    }

    private static ReadOnlySpan<byte> ReadBytes(scoped ref ReadOnlySpan<byte> data) => Take(ref data, ReadVarint(ref data));

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> data, ulong count)
    {
        var taken = count <= (ulong)data.Length ? data[..(int)count] : throw new InvalidDataException("The message is truncated.");
        data = data[taken.Length..];
        return taken;
    }
}
