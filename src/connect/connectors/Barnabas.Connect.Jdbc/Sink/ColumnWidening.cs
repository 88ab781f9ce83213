using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>Returns the type that a column needs for a value, or null if the value fits. The type also holds every value of the present type.</summary>
internal delegate string? Widener(object value);

/// <summary>Chooses wider types of the same kind for the columns of PostgreSQL and MySQL. Only declared types cause changes. Performs no I/O.</summary>
internal sealed partial class ColumnWidening(bool isMySql, TimeZoneInfo zone)
{
    private const int MaxTimeDigits = 6;
    private const int MaxPostgreSqlDigits = 1000;
    private const int MaxMySqlDigits = 65;
    private const int MaxMySqlScale = 30;

    // Longer columns would soon exceed MySQL's limits for an index key and for a row.
    private const int MaxMySqlKeyLength = 512;
    private const int MaxMySqlVariableLength = 2048;

    private const string ZonedTimestamp = "io.debezium.time.ZonedTimestamp";

    /// <summary>Returns null if the column holds every value of the schema, or has no wider type.</summary>
    public Widener? For(TargetColumn column, Schema schema)
    {
        if (column.DeclaredType is null || column.IsGenerated || schema.Name is AnyValue.Name or AnyValue.NestedName)
            return null;
        return column.Delimiter is null ? ForScalar(column, schema) : ForElements(schema, element => ForScalar(column, element));
    }

    /// <summary>Applies the rule for a scalar column to the elements of an array column.</summary>
    public static Widener? ForElements(Schema schema, Func<Schema, Widener?> forScalar)
    {
        while (schema is { Type: SchemaType.Array, ValueSchema: { } element })
            schema = element;
        return forScalar(schema) is { } widen ? value => FindInArray(value, widen) is { } type ? type + "[]" : null : null;
    }

    /// <summary>Returns a MySQL type with at least a length, or null if a key cannot be that long.</summary>
    public static string? MySqlType(TargetColumn column, int length, string variable, string large) =>
        length <= (column.IsKey ? MaxMySqlKeyLength : MaxMySqlVariableLength) ? $"{variable}({BitOperations.RoundUpToPowerOf2((uint)length)})"
        : column.IsKey ? null
        : large;

    /// <summary>Returns the range of an integer column.</summary>
    public static (long Min, ulong Max) RangeOf(TargetColumn column) =>
        (64 - (BitsOf(column.TypeName) ?? 64)) is var unused && column.DeclaredType?.Contains("unsigned", StringComparison.Ordinal) == true
            ? (0, ulong.MaxValue >> unused)
            : (long.MinValue >> unused, (ulong)long.MaxValue >> unused);

    /// <summary>Whether a string exceeds the length of a column. Trailing spaces do not count in a column of fixed length.</summary>
    public static bool IsTooLong(TargetColumn column, string text, int length) =>
        text.Length > length && (column.TypeName == "varchar" ? text : text.TrimEnd(' ')).EnumerateRunes().Count() > length;

    private static string? FindInArray(object? value, Widener widen) =>
        value is IReadOnlyList<object?> items ? items.Select(item => FindInArray(item, widen)).FirstOrDefault(type => type is not null)
        : value is null ? null
        : widen(value);

    private static int? BitsOf(string type) =>
        type switch
        {
            "tinyint" => 8,
            "int2" or "smallint" => 16,
            "mediumint" => 24,
            "int4" or "int" => 32,
            "int8" or "bigint" => 64,
            _ => null,
        };

    private static int? BitsOf(Schema schema) =>
        schema.Type switch
        {
            _ when TimeUnits.Of(schema) is not null => null,
            SchemaType.Int8 => 8,
            SchemaType.Int16 => 16,
            SchemaType.Int32 => 32,
            SchemaType.Int64 => 64,
            _ => null,
        };

    private static int DigitsOf(int valueBits) => (int)Math.Ceiling(valueBits * Math.Log10(2));

    private static BigDecimal? NumberOf(object value) =>
        value switch
        {
            sbyte or short or int or long => new BigDecimal(Convert.ToInt64(value, CultureInfo.InvariantCulture), 0),
            float or double => NumberOf(((IFormattable)value).ToString("R", CultureInfo.InvariantCulture)),
            string text => NumberText().IsMatch(text) ? BigDecimal.Parse(text) : null,
            _ => value as BigDecimal?,
        };

    private static bool IsExact(Coercer coercer, object value) => coercer(ref value) == Fit.Exact;

    private static bool IsWholeWithin(BigDecimal number, BigInteger min, BigInteger max)
    {
        var (whole, fraction) =
            number.Scale <= 0 ? (number.WithScale(0).Unscaled, BigInteger.Zero) : BigInteger.DivRem(number.Unscaled, BigInteger.Pow(10, number.Scale));
        return fraction.IsZero && whole >= min && whole <= max;
    }

    private static int FractionDigitsOf(object value, string? unit)
    {
        var (count, digits) = value switch
        {
            DateTime time => (time.Ticks, 7),
            int millis => (millis, 3),
            long number => (
                number,
                unit is "time-nanos" or "timestamp-nanos" ? 9
                : unit is "time-micros" or "timestamp-micros" ? 6
                : 3
            ),
            _ => (1, Fraction().Match(value as string ?? "").Groups[1].ValueSpan.TrimEnd('0').Length),
        };
        for (; digits > 0 && count % 10 == 0; digits--)
            count /= 10;
        return digits;
    }

    [GeneratedRegex(@"\(([0-9]+)(?:, ?(-?[0-9]+))?\)")]
    private static partial Regex Sizes();

    [GeneratedRegex(@"^-?[0-9]{1,400}(\.[0-9]{1,400})?([eE][-+]?[0-9]{1,3})?\z")]
    private static partial Regex NumberText();

    [GeneratedRegex(@":[0-9]{2}\.([0-9]+)")]
    private static partial Regex Fraction();

    [GeneratedRegex(@"T[0:.]*[1-9]")]
    private static partial Regex TimeOfDay();

    private Widener? ForScalar(TargetColumn column, Schema schema)
    {
        var sizes = Sizes().Match(column.DeclaredType!);
        int? Size(int group) => sizes.Groups[group].Success ? int.Parse(sizes.Groups[group].ValueSpan, CultureInfo.InvariantCulture) : null;
        var isText = schema.Type == SchemaType.String;
        var isBinary = schema.Type == SchemaType.Bytes && schema.Name != LogicalTypes.Decimal;
        return (column.TypeName, Size(1)) switch
        {
            var (type, _) when BitsOf(type) is { } bits => ForInteger(bits, column.DeclaredType!.Contains("unsigned", StringComparison.Ordinal), schema),
            ("numeric" or "decimal", { } precision) => ForDecimal(precision, Size(2) ?? 0, schema),
            ("float4" or "float", null) when schema.Type == SchemaType.Float64 => value => IsExact(Coercion.Float32, value) ? null : "DOUBLE PRECISION",
            ("float4" or "float" or "float8" or "double", null) when BitsOf(schema) is not null || schema.Name == LogicalTypes.Decimal => ForReal(
                isSingle: column.TypeName is "float4" or "float"
            ),
            ("varchar" or "bpchar" or "char", { } length) when isText => value =>
                value is string text && IsTooLong(column, text, length) ? TextType(column, text) : null,
            ("varchar", { } length) when !(isMySql && isBinary) => value =>
                PostgreSqlValues.Text(value is DateTime { Year: < 1970 } ? DateTime.UnixEpoch : value, schema, new("", "text"), TimeZoneInfo.Utc) is var text
                && text.Length > length
                    ? TextType(column, text)
                    : null,
            ("varbinary", { } length) when isBinary => value =>
                value is byte[] bytes && bytes.Length > length ? MySqlType(column, bytes.Length, "VARBINARY", "LONGBLOB") : null,
            ("tinytext" or "text" or "mediumtext", _) when isMySql && isText => value =>
                value is string text && Encoding.UTF8.GetByteCount(text) > MaxBytesOf(column) ? "LONGTEXT" : null,
            ("tinyblob" or "blob" or "mediumblob", _) when isBinary => value => value is byte[] bytes && bytes.Length > MaxBytesOf(column) ? "LONGBLOB" : null,
            ("timestamp" or "timestamptz" or "datetime" or "time" or "timetz", var digits) => ForTime(
                column.TypeName,
                digits ?? (isMySql ? 0 : MaxTimeDigits),
                schema
            ),

            // A key that kept its time of day would no longer match its row.
            ("date", _) when !column.IsKey => ForDate(schema),
            _ => null,
        };

        static int MaxBytesOf(TargetColumn column) =>
            (
                column.TypeName[..4] switch
                {
                    "tiny" => 1 << 8,
                    "medi" => 1 << 24,
                    _ => 1 << 16,
                }
            ) - 1;
    }

    private Widener? ForInteger(int bits, bool isUnsigned, Schema schema)
    {
        var valueBits = isUnsigned ? bits : bits - 1;
        var (min, max) = (isUnsigned ? 0 : -(BigInteger.One << valueBits), (BigInteger.One << valueBits) - 1);
        if (schema.Type is SchemaType.Float32 or SchemaType.Float64)
        {
            // A double does not hold every 64-bit integer.
            var real =
                bits < 64 ? "DOUBLE PRECISION"
                : isMySql ? $"DECIMAL({MaxMySqlDigits},{MaxMySqlScale})"
                : "NUMERIC";
            return value =>
                value is float or double
                && Convert.ToDouble(value, CultureInfo.InvariantCulture) is var number
                && double.IsFinite(number)
                && !(double.IsInteger(number) && number >= (double)min && number <= (double)max)
                    ? real
                    : null;
        }
        var type = (schema.Type == SchemaType.String ? 64 : BitsOf(schema)) switch
        {
            null => DecimalType(DigitsOf(valueBits), 0, schema),
            var needed when needed <= bits && !isUnsigned => null,
            var needed => Math.Max(needed.Value, valueBits + 1) switch
            {
                <= 16 => "SMALLINT",
                <= 32 => "INT",
                <= 64 => "BIGINT",
                _ => null,
            },
        };
        return type is null ? null : value => NumberOf(value) is { } number && !IsWholeWithin(number, min, max) ? type : null;
    }

    // MySQL has no exact type that holds every double.
    private Widener ForReal(bool isSingle) =>
        value =>
            IsExact(isSingle ? Coercion.Float32 : Coercion.Float64, value) ? null
            : IsExact(Coercion.Float64, value) ? "DOUBLE PRECISION"
            : isMySql ? null
            : "NUMERIC";

    // Trailing zeros count, so that the copy of a column whose scale has grown has that scale too.
    private Widener? ForDecimal(int precision, int scale, Schema schema)
    {
        if (DecimalType(precision - scale, scale, schema) is not { } type || type == FormattableString.Invariant($"DECIMAL({precision},{scale})"))
            return null;
        var limit = BigInteger.Pow(10, precision);
        return value => NumberOf(value) is { } number && !Fits(number, countsZeros: value is BigDecimal) ? type : null;

        bool Fits(BigDecimal number, bool countsZeros) =>
            number.Scale <= scale
                ? BigInteger.Abs(number.WithScale(scale).Unscaled) < limit
                : !countsZeros && IsWholeWithin(number with { Scale = number.Scale - scale }, 1 - limit, limit - 1);
    }

    // At MySQL's limit, the scale grows at the cost of integer digits. The server rejects that change if a stored value needs them.
    private string? DecimalType(int integerDigits, int scale, Schema schema)
    {
        int? precision;
        int fieldScale;
        if (BitsOf(schema) is { } bits)
            (precision, fieldScale) = (DigitsOf(bits - 1), 0);
        else if (schema.Type is SchemaType.String or SchemaType.Float32 or SchemaType.Float64)
            (precision, fieldScale) = (null, MaxMySqlScale);
        else if (schema.Name != LogicalTypes.Decimal)
            return null;
        else if (schema.Parameters.ContainsKey(InferredTypes.AnyNumberParameter))
            (precision, fieldScale) = (null, MaxMySqlScale);
        else
            (precision, fieldScale) = (LogicalTypes.PrecisionOf(schema), LogicalTypes.ScaleOf(schema));
        scale = Math.Max(scale, isMySql ? Math.Min(fieldScale, MaxMySqlScale) : fieldScale);
        var digits = precision is { } declared ? Math.Max(integerDigits, (long)declared - fieldScale) + scale : long.MaxValue;
        return !isMySql && digits > MaxPostgreSqlDigits
            ? "NUMERIC"
            : FormattableString.Invariant($"DECIMAL({(isMySql ? Math.Min(digits, MaxMySqlDigits) : digits)},{scale})");
    }

    // A schema declares no length. PostgreSQL removes the limit without rewriting the table.
    private string? TextType(TargetColumn column, string text) =>
        isMySql ? MySqlType(column, text.Length, "VARCHAR", "LONGTEXT") : column.TypeName.ToUpperInvariant();

    private static Widener? ForTime(string type, int digits, Schema schema)
    {
        var unit = TimeUnits.Of(schema);
        if (digits >= MaxTimeDigits || unit == "date" || (unit is null && schema.Name is not (ZonedTimestamp or "io.debezium.time.ZonedTime")))
            return null;
        return value =>
            FractionDigitsOf(value, unit) is var needed && needed > digits
                ? $"{type.ToUpperInvariant()}({(needed <= 3 && unit is "time-millis" or "timestamp-millis" ? 3 : MaxTimeDigits)})"
                : null;
    }

    private Widener? ForDate(Schema schema)
    {
        var type = isMySql ? "DATETIME(6)" : "TIMESTAMP";
        if (schema.Name == ZonedTimestamp)
            return value =>
                value is string text && TimeOfDay().IsMatch(text)
                    ? isMySql
                        ? type
                        : "TIMESTAMPTZ"
                    : null;
        if (TimeUnits.Of(schema)?.StartsWith("timestamp", StringComparison.Ordinal) != true)
            return null;
        return value =>
        {
            var instant = value is long and not (DebeziumValues.PositiveInfinity or DebeziumValues.NegativeInfinity)
                ? EpochTime.Of(value, schema, "timestamp")?.Time
                : value as DateTime?;
            return instant is { } time && (time + zone.GetUtcOffset(DateTime.SpecifyKind(time, DateTimeKind.Utc))).TimeOfDay != TimeSpan.Zero ? type : null;
        };
    }
}
