using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Barnabas.Connect.Data;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Sql.Tables;

internal enum CellKind
{
    Null,
    Integer,
    Real,
    Text,
    Blob,
    Instant,
}

/// <summary>A value for SQLite. <c>Bits</c> holds an integer, a time or a double. The bytes may belong to the record.</summary>
internal readonly record struct Cell(CellKind Kind, long Bits = 0, ReadOnlyMemory<byte> Bytes = default)
{
    private static readonly Coercer ToInteger = Coercion.Integer(long.MinValue, long.MaxValue);

    public double Real => BitConverter.Int64BitsToDouble(Bits);

    public static Cell Of(long value) => new(CellKind.Integer, value);

    public static Cell Of(double value) => new(CellKind.Real, BitConverter.DoubleToInt64Bits(value));

    public static Cell OfText(ReadOnlyMemory<byte> text) => new(CellKind.Text, Bytes: text);

    /// <summary>Converts a JSON value for a column. Returns false and a null cell if it does not fit.</summary>
    public static bool TryConvert(JsonKind kind, ReadOnlyMemory<byte> json, Column column, out Cell cell)
    {
        cell = default;
        if (kind == JsonKind.Null)
            return true;
        if (column.Type == ColumnType.Json)
            cell = kind == JsonKind.Container || column.IsDeclared ? OfText(json) : default;
        else if (kind is JsonKind.Text or JsonKind.QuotedNumber or JsonKind.NoReading)
            cell = Unquote(json) is { } text ? FromText(text, column.Type) : default;
        else if (column.Type == ColumnType.Text)
            cell =
                kind == JsonKind.HugeInteger || column.IsDeclared || (column.AcceptsNumbers && kind is not (JsonKind.Boolean or JsonKind.Container))
                    ? OfText(json)
                    : default;
        else if (column.Type == ColumnType.Real && kind is JsonKind.Integer or JsonKind.Fraction)
            cell = JsonScalars.TryParse(json.Span, out var number) ? Of(number) : default;
        else if (column.Type == ColumnType.Bigint && kind is JsonKind.Integer or JsonKind.LongInteger)
            cell = Utf8Parser.TryParse(json.Span, out long integer, out _) ? Of(integer) : default;
        else
            cell = FromText(json, column.Type);
        return cell.Kind != CellKind.Null;
    }

    /// <summary>Converts text for a column, as Connect's sinks do. Returns a null cell if it does not fit.</summary>
    public static Cell FromText(ReadOnlyMemory<byte> text, ColumnType type)
    {
        if (type is ColumnType.Text or ColumnType.Json)
            return OfText(text);
        if (type == ColumnType.Timestamp)
            return Instants.Parse(text.Span) is { } time ? new(CellKind.Instant, time) : default;
        if (type == ColumnType.Boolean)
        {
            var isTrue = text.Span.SequenceEqual("true"u8) || text.Span.SequenceEqual("1"u8);
            return isTrue || text.Span.SequenceEqual("false"u8) || text.Span.SequenceEqual("0"u8) ? Of(isTrue ? 1L : 0L) : default;
        }
        object value = Encoding.UTF8.GetString(text.Span);
        try
        {
            if ((type == ColumnType.Bigint ? ToInteger : Coercion.Float64)(ref value) == Fit.Mismatch)
                return default;
        }
        catch (Exception error) when (error is DataException or FormatException)
        {
            return default;
        }
        return type == ColumnType.Bigint ? Of((long)value) : Of(Convert.ToDouble(value, CultureInfo.InvariantCulture));
    }

    /// <summary>Returns the text of a JSON string, or null if it has a lone surrogate.</summary>
    public static ReadOnlyMemory<byte>? Unquote(ReadOnlyMemory<byte> json)
    {
        if (!json.Span.Contains((byte)'\\'))
            return json[1..^1];
        var reader = new Utf8JsonReader(json.Span);
        reader.Read();
        var text = new byte[json.Length];
        try
        {
            return text.AsMemory(0, reader.CopyString(text));
        }
        catch (InvalidOperationException)
        {
            return default(ReadOnlyMemory<byte>?);
        }
    }
}
