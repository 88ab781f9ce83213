using System.Globalization;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Barnabas.Schemas.Protobuf;

/// <summary>The scalar types, and their values in .proto text. <see cref="DynamicMessage"/> lists the .NET types of the values.</summary>
internal static class ProtoScalars
{
    private static readonly Dictionary<string, FieldKind> s_kinds = Enum.GetValues<FieldKind>()
        .Except([FieldKind.Group, FieldKind.Message, FieldKind.Enum])
        .ToDictionary(NameOf);

    public static string NameOf(FieldKind kind) => kind.ToString().ToLowerInvariant();

    public static bool TryGetKind(string name, out FieldKind kind) => s_kinds.TryGetValue(name, out kind);

    /// <summary>Converts an integer to the .NET type of a field. Returns null if it is out of range or the field is not an integer.</summary>
    public static object? FromInteger(FieldKind kind, Int128 value) =>
        kind switch
        {
            FieldKind.Int32 or FieldKind.Sint32 or FieldKind.Sfixed32 or FieldKind.Enum when value == (int)value => (int)value,
            FieldKind.Int64 or FieldKind.Sint64 or FieldKind.Sfixed64 when value == (long)value => (long)value,
            FieldKind.Uint32 or FieldKind.Fixed32 when value == (uint)value => (uint)value,
            FieldKind.Uint64 or FieldKind.Fixed64 when value == (ulong)value => (ulong)value,
            _ => null,
        };

    /// <summary>Returns null if the value does not have the field's type.</summary>
    public static object? Parse(ProtoField field, OptionValue value) =>
        (field.Kind, value) switch
        {
            (FieldKind.String, OptionValue.Quoted quoted) => quoted.Text,
            (FieldKind.Bytes, OptionValue.Quoted quoted) => quoted.Bytes,
            (FieldKind.Bool, OptionValue.Literal("true" or "True" or "t" or "1")) => true,
            (FieldKind.Bool, OptionValue.Literal("false" or "False" or "f" or "0")) => false,
            (FieldKind.Double, OptionValue.Literal(var text)) => ParseDouble(text),
            (FieldKind.Float, OptionValue.Literal(var text)) => (float?)ParseDouble(text),
            (FieldKind.Enum, OptionValue.Literal(var text)) when field.Enum!.FindNumber(text) is { } number => number,
            (_, OptionValue.Literal(var text)) when ParseInteger(text) is { } number => FromInteger(field.Kind, number),
            _ => null,
        };

    public static OptionValue Format(ProtoField field, object value) =>
        value switch
        {
            string text => new OptionValue.Quoted(text),
            byte[] bytes => new OptionValue.Quoted(bytes),
            int number when field.Enum?.FindName(number) is { } name => new OptionValue.Literal(name),
            _ => new OptionValue.Literal(Convert.ToString(value, CultureInfo.InvariantCulture)!.ToLowerInvariant().Replace("infinity", "inf")),
        };

    /// <summary>Parses a decimal, octal or hexadecimal integer of up to 64 bits and a sign. Returns null for any other text.</summary>
    public static Int128? ParseInteger(ReadOnlySpan<char> text)
    {
        var sign = text is ['-', ..] ? -1 : 1;
        var digits = sign < 0 ? text[1..] : text;
        var radix = digits switch
        {
            ['0', 'x' or 'X', _, ..] => 16,
            ['0', ..] => 8,
            _ => 10,
        };
        Int128 value = 0;
        foreach (var digit in radix == 16 ? digits[2..] : digits)
        {
            value = (value * radix) + DigitValue(digit);
            if (DigitValue(digit) >= radix || value > ulong.MaxValue)
                return null;
        }
        return digits.IsEmpty ? null : sign * value;
    }

    public static double? ParseDouble(string text) =>
        text.ToLowerInvariant() switch
        {
            "inf" => double.PositiveInfinity,
            "-inf" => double.NegativeInfinity,
            _ when ParseInteger(text) is { } integer && integer != 0 => (double)integer,
            var other => double.TryParse(other.TrimEnd('f'), NumberStyles.Float, CultureInfo.InvariantCulture, out var value) ? value : null,
        };

    /// <summary>Returns the value of a hexadecimal digit, or 16 for any other character.</summary>
    public static int DigitValue(char digit) => char.IsAsciiHexDigit(digit) ? "0123456789abcdef".IndexOf(char.ToLowerInvariant(digit)) : 16;
}
