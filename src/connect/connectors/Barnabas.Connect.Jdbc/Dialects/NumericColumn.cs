using System.Data.Common;
using System.Globalization;
using System.Numerics;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Maps exact numeric columns, which are read as arbitrary-length text, according to <c>numeric.mapping</c>.</summary>
internal static class NumericColumn
{
    private const int MaxIntegerDigits = 18;

    // Ten bits and a sign.
    private const int ScaleMask = 2047;
    private const int ScaleSign = 1024;

    /// <param name="typeName">The type, such as <c>numeric(10, 2)</c>. A scale of 0 is omitted, and a negative scale appears as its raw bits.</param>
    /// <param name="mapping">The numeric mapping.</param>
    /// <param name="text">Returns a value's text.</param>
    public static ColumnType Of(string typeName, NumericMapping mapping, Func<DbDataReader, string> text)
    {
        var open = typeName.IndexOf('(', StringComparison.Ordinal);
        if (open < 0)
        {
            // Without a fixed scale, only a string is lossless.
            return mapping == NumericMapping.BestFitEagerDouble ? Double(text) : new(SchemaBuilder.OfType(SchemaType.String), reader => text(reader));
        }

        var sizes = typeName[(open + 1)..typeName.IndexOf(')', open)].Split(',').Select(size => int.Parse(size, CultureInfo.InvariantCulture)).ToList();
        return Of(sizes[0], sizes.Count == 1 ? 0 : ((sizes[1] & ScaleMask) ^ ScaleSign) - ScaleSign, mapping, text);
    }

    /// <summary>Maps a column with a fixed precision and scale.</summary>
    public static ColumnType Of(int precision, int scale, NumericMapping mapping, Func<DbDataReader, string> text)
    {
        var isBestFit = mapping is NumericMapping.BestFit or NumericMapping.BestFitEagerDouble;
        // A negative scale stands for zeros before the point.
        var digits = precision - scale;
        if ((scale == 0 || (scale < 0 && isBestFit)) && mapping != NumericMapping.None && digits <= MaxIntegerDigits)
        {
            return digits switch
            {
                <= 2 => Whole(SchemaType.Int8, text, number => (sbyte)number),
                <= 4 => Whole(SchemaType.Int16, text, number => (short)number),
                <= 9 => Whole(SchemaType.Int32, text, number => (int)number),
                _ => Whole(SchemaType.Int64, text, number => number),
            };
        }

        if (scale > 0 && (mapping == NumericMapping.BestFitEagerDouble || (mapping == NumericMapping.BestFit && precision <= MaxIntegerDigits)))
            return Double(text);
        var schema = LogicalTypes.DecimalBuilder(scale);
        // Avro does not allow a scale above the precision.
        schema.Precision = scale <= precision ? precision : null;
        return new(schema, reader => Read(text(reader), value => Parse(value).WithScale(scale)));
    }

    private static ColumnType Whole(SchemaType type, Func<DbDataReader, string> text, Func<long, object> cast) =>
        new(SchemaBuilder.OfType(type), reader => Read(text(reader), value => cast(long.Parse(value, CultureInfo.InvariantCulture))));

    // Reads NaN and Infinity too.
    private static ColumnType Double(Func<DbDataReader, string> text) =>
        new(SchemaBuilder.OfType(SchemaType.Float64), reader => double.Parse(text(reader), CultureInfo.InvariantCulture));

    // A value that does not end in a digit is NaN, Infinity or -Infinity.
    private static object Read(string text, Func<string, object> parse) => char.IsAsciiDigit(text[^1]) ? parse(text) : OtherValue.Text(text);

    private static BigDecimal Parse(string text)
    {
        if (text.Length > MaxIntegerDigits)
            return BigDecimal.Parse(text);
        long unscaled = 0;
        var scale = 0;
        foreach (var letter in text)
        {
            if (char.IsAsciiDigit(letter))
                unscaled = (unscaled * 10) + (letter - '0');
            if (letter == '.')
                scale = 1;
            else if (scale > 0)
                scale++;
        }

        return new BigDecimal(new BigInteger(text[0] == '-' ? -unscaled : unscaled), scale == 0 ? 0 : scale - 1);
    }
}
