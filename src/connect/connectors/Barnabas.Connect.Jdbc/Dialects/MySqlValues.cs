using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// Formats Connect values as literals of their columns' types. Even in strict mode, MySQL rounds a fraction into an integer column and compares text with a
/// number numerically, so that the key 0 would match most strings. Numeric columns therefore get only numbers, and other columns never do.
/// </summary>
/// <param name="zone">The time zone of DATETIME values.</param>
/// <param name="sessionOffset">The UTC offset of TIMESTAMP values.</param>
internal sealed partial class MySqlValues(TimeZoneInfo zone, TimeSpan sessionOffset)
{
    // Base64 is shorter than hexadecimal, but costs a function call on the server.
    private const int MaxHexBytes = 1024;
    private const int MaxNumberLength = 128;

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <summary>Formats a TIME value.</summary>
    public static string Duration(TimeSpan time) =>
        string.Create(Invariant, $@"{(time < TimeSpan.Zero ? "-" : "")}{Math.Abs(time.Ticks) / TimeSpan.TicksPerHour:00}:{time:mm\:ss\.ffffff}");

    /// <exception cref="DataException">The value has no exact form in the column's type.</exception>
    public void Append(StringBuilder sql, object? value, WriteColumn column)
    {
        if (value is null)
        {
            sql.Append("NULL");
            return;
        }

        _ = column.Target.TypeName switch
        {
            "int" or "bigint" or "tinyint" or "smallint" or "mediumint" => AppendInteger(sql, value, column),
            "double" or "float" or "decimal" => AppendNumber(sql, value, column),
            "date" when value is "0000" && MySqlTypeHints.Of(column.Schema) == MySqlTypeHints.Year => sql.Append("'0000-00-00'"),
            "datetime" or "timestamp" or "date" or "time" => AppendTime(sql, value, column),
            "year" => AppendInteger(sql, value is DateTime time ? LocalTime(time, column.Schema.Name).Year : value, column),
            "bit" => AppendInteger(sql, value is byte[] bits ? new BigDecimal(DebeziumValues.BitsOf(bits, column.Schema), 0) : value, column),
            "geometry"
            or "point"
            or "linestring"
            or "polygon"
            or "multipoint"
            or "multilinestring"
            or "multipolygon"
            or "geometrycollection"
            or "geomcollection" when value is Struct shape => AppendBytes(sql, DebeziumValues.MySqlGeometry(shape) ?? throw Mismatch(column), column),
            // MariaDB would truncate the key of an UPDATE even in strict mode.
            "binary" when ByteCount(value, column) > column.Target.MaxBytes => throw Mismatch(column),
            _ => value is byte[] bytes ? AppendBytes(sql, bytes, column) : AppendText(sql, Text(value, column), column),
        };
    }

    private static StringBuilder AppendInteger(StringBuilder sql, object value, WriteColumn column) =>
        value switch
        {
            int number => sql.Append(Invariant, $"{number}"),
            long number => sql.Append(Invariant, $"{number}"),
            short or sbyte => sql.Append(Invariant, $"{value}"),
            bool flag => sql.Append(flag ? '1' : '0'),
            double number when double.IsInteger(number) => sql.Append(Invariant, $"{new BigInteger(number)}"),
            float number when float.IsInteger(number) => sql.Append(Invariant, $"{new BigInteger(number)}"),
            BigDecimal number when number.Scale <= 0 || (number.Unscaled % BigInteger.Pow(10, number.Scale)).IsZero => sql.Append(
                number.WithScale(0).ToPlainString()
            ),
            string text => AppendInteger(sql, ParseNumber(text, column), column),
            _ => throw Mismatch(column),
        };

    private static StringBuilder AppendNumber(StringBuilder sql, object value, WriteColumn column) =>
        value switch
        {
            double number when double.IsFinite(number) => AppendDouble(sql, number),
            float number when float.IsFinite(number) => column.Target.TypeName == "decimal" ? sql.Append(Invariant, $"{number:R}") : AppendDouble(sql, number),
            BigDecimal number => sql.Append(number.ToPlainString()),
            string text => sql.Append(ParseNumber(text, column).ToPlainString()),
            _ => AppendInteger(sql, value, column),
        };

    private static StringBuilder AppendDouble(StringBuilder sql, double number) => sql.Append(Invariant, $"{number:R}");

    private static BigDecimal ParseNumber(string text, WriteColumn column)
    {
        if (text.Length > MaxNumberLength)
            throw Mismatch(column);
        try
        {
            return BigDecimal.Parse(text.AsSpan().Trim());
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            throw Mismatch(column);
        }
    }

    private static StringBuilder AppendBytes(StringBuilder sql, byte[] bytes, WriteColumn column)
    {
        if (column.Target.TypeName is "char" or "varchar" or "tinytext" or "text" or "mediumtext" or "longtext" or "json" or "enum" or "set")
            return System.Text.Unicode.Utf8.IsValid(bytes) ? AppendText(sql, Encoding.UTF8.GetString(bytes), column) : throw Mismatch(column);
        return bytes.Length <= MaxHexBytes
            ? sql.Append("X'").Append(Convert.ToHexString(bytes)).Append('\'')
            : sql.Append("FROM_BASE64('").Append(Convert.ToBase64String(bytes)).Append("')");
    }

    private static StringBuilder AppendText(StringBuilder sql, string text, WriteColumn column)
    {
        // The server silently removes trailing spaces that exceed the length of a VARCHAR, which could merge two keys.
        if (column.Target.MaxLength is { } limit && text.Length > limit && text.EnumerateRunes().Count() > limit)
            throw new DataException(string.Create(Invariant, $"Data too long for column '{column.Target.Name}', which holds {limit} characters"));

        // It reads a number that is not a member as a position, and stores the member at that position.
        if (
            column.Target is { TypeName: "enum" or "set", DeclaredType: { } members }
            && ulong.TryParse(text, NumberStyles.Integer, Invariant, out _)
            && !members.Contains($"'{text.TrimEnd(' ')}'", StringComparison.Ordinal)
        )
            throw new DataException($"The number is not a member of the {column.Target.TypeName} column '{column.Target.Name}'");
        return MySqlText.AppendLiteral(sql, text);
    }

    private static StringBuilder AppendDateTime(StringBuilder sql, DateTime time) =>
        sql.Append('\'').Append(MySqlText.Format(time, stackalloc char[MySqlText.TimeBufferLength])).Append('\'');

    private static DataException Mismatch(WriteColumn column) =>
        new($"The {column.Schema.Type} value cannot be stored exactly in the {column.Target.TypeName} column '{column.Target.Name}'");

    // The order of day and month is certain only after a year. The server also reads a two-digit year first, up to 69 as 20xx.
    private static DateTime? ParseLocal(ZonedText time)
    {
        var text = time.Local.Trim();
        if (text is [_, _, _, _, '-' or '/' or '.', ..] && DateTime.TryParse(text, Invariant, DateTimeStyles.None, out var written))
            return written;
        if (DateAndTime().Match(text) is not { Success: true } match || (time.HasZone && match.Groups["y"].Length == 2))
            return null;
        var year = match.Groups["y"].Value is { Length: 2 } brief ? (brief[0] < '7' ? "20" : "19") + brief : match.Groups["y"].Value;
        var parts = match.Groups["n"].Captures.Select(part => part.Value).Concat(["0", "0", "0"]).Take(5);
        var plain = $"{year} {string.Join(' ', parts)}{match.Groups["f"].Value}";
        return DateTime.TryParseExact(plain, "yyyy M d H m s.FFFFFFF", Invariant, DateTimeStyles.None, out written) ? written : null;
    }

    [GeneratedRegex(
        @"^((?<y>[0-9]{4}|[0-9]{2})([\p{P}\p{S}](?<n>[0-9]{1,2})){2}([T ]+(?<n>[0-9]{1,2})([\p{P}\p{S}](?<n>[0-9]{1,2})){0,2})?"
            + @"|(?<y>[0-9]{4}|[0-9]{2})(?<n>[0-9]{2}){2}([T ]?(?<n>[0-9]{2}){3})?)((?<f>\.[0-9]{1,7})[0-9]*)?$"
    )]
    private static partial Regex DateAndTime();

    // MariaDB rejects a UTC offset or reads it as seconds, and both servers read a TIMESTAMP in the session's zone. Returns no time if the text can be sent.
    private (DateTime? Time, string? LogicalType) ParseTime(string text, WriteColumn column)
    {
        var (time, type) = (ZonedText.Parse(text), column.Target.TypeName);
        var isZeroDate = !text.AsSpan().ContainsAnyInRange('1', '9');
        if (!time.HasZone && (type != "timestamp" || isZeroDate))
            return (null, null);
        if (type == "time" && time.LacksDate && TimeOnly.TryParse(time.Local, Invariant, out var clock))
            return (DateTime.UnixEpoch + time.TimeOfDayIn(clock.ToTimeSpan(), zone), LogicalTypes.Time);
        var written = ParseLocal(time) ?? throw Mismatch(column);
        // Midnight in a date column names a day, not an instant.
        return type == "date" && written.TimeOfDay == TimeSpan.Zero
            ? (written, LogicalTypes.Date)
            : (time.InstantOf(written, zone) ?? throw Mismatch(column), LogicalTypes.Timestamp);
    }

    private StringBuilder AppendTime(StringBuilder sql, object value, WriteColumn column)
    {
        var type = column.Target.TypeName;
        var (time, logicalType) = value switch
        {
            DateTime given => (given, column.Schema.Name),
            string text => ParseTime(text, column),
            _ => ((DateTime?, string?)?)EpochTime.Of(value, column.Schema, type == "datetime" ? "timestamp" : type) ?? throw Mismatch(column),
        };
        if (time is not { } instant)
            return MySqlText.AppendLiteral(sql, (string)value);

        // The server would read 12:01:02 as a date in 2012.
        if (logicalType == LogicalTypes.Time)
            return type == "time" ? MySqlText.AppendLiteral(sql, Duration(instant - DateTime.UnixEpoch)) : throw Mismatch(column);
        if (type == "time" && logicalType == LogicalTypes.Date)
            throw Mismatch(column);
        if (type == "timestamp" && logicalType == LogicalTypes.Date)
            instant = WallClock.InstantOf(instant, zone) ?? throw Mismatch(column);
        var local = type == "timestamp" ? instant + sessionOffset : LocalTime(instant, logicalType);
        return type switch
        {
            "date" => sql.Append(Invariant, $"'{local:yyyy-MM-dd}'"),
            "time" => MySqlText.AppendLiteral(sql, Duration(local.TimeOfDay)),
            _ => AppendDateTime(sql, local),
        };
    }

    private DateTime LocalTime(DateTime time, string? logicalType) =>
        logicalType == LogicalTypes.Date ? time : time + zone.GetUtcOffset(DateTime.SpecifyKind(time, DateTimeKind.Utc));

    private int ByteCount(object value, WriteColumn column) => value is byte[] bytes ? bytes.Length : Encoding.UTF8.GetByteCount(Text(value, column));

    private string Text(object value, WriteColumn column) =>
        value switch
        {
            string text => text,
            IReadOnlyList<object?> or IReadOnlyDictionary<object, object?> or Struct => ValueJson.Of(value, column.Schema),
            _ when column.Target.TypeName == "json" => ValueJson.Of(value, column.Schema),
            bool flag => flag ? "true" : "false",
            int or long when EpochTime.TextOf(value, column.Schema, zone) is { } time => time,
            DateTime time when column.Schema.Name == LogicalTypes.Time => Duration(time - DateTime.UnixEpoch),
            DateTime time when column.Schema.Name == LogicalTypes.Date => time.ToString(MySqlText.DateFormat, Invariant),
            DateTime time => LocalTime(time, column.Schema.Name).ToString(MySqlText.DateTimeFormat, Invariant),
            BigDecimal number => number.ToPlainString(),
            _ => Convert.ToString(value, Invariant)!,
        };
}
