using System.Data.Common;
using System.Globalization;
using System.Runtime.InteropServices;
using Barnabas.Connect.Data;
using MySqlConnector;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>Maps the columns of one MySQL result to Connect types.</summary>
/// <param name="options">The URL's parameters.</param>
/// <param name="mapping">The mapping of decimals and timestamps.</param>
/// <param name="zone">The time zone of DATETIME values.</param>
/// <param name="sessionOffset">The UTC offset of TIMESTAMP values.</param>
internal sealed class MySqlTypes(MySqlOptions options, ValueMapping mapping, TimeZoneInfo zone, TimeSpan sessionOffset)
{
    private const int SystemDecimalDigits = 28;

    private static readonly Schema WideInteger = LogicalTypes.DecimalBuilder(0).WithHint(MySqlTypeHints.Unsigned).Build();
    private static readonly Schema YearText = TextSchema(MySqlTypeHints.Year);
    private static readonly Schema DateText = TextSchema(MySqlTypeHints.Date);
    private static readonly Schema TimeText = TextSchema(MySqlTypeHints.Time);
    private static readonly Schema DateTimeText = TextSchema(MySqlTypeHints.DateAndTime);

    /// <summary>Converts a value; returns null for a zero date or another day that does not exist.</summary>
    public static DateTime? ToDateTime(MySqlDateTime time) =>
        time.IsValidDateTime && time.Day <= DateTime.DaysInMonth(time.Year, time.Month)
            ? new DateTime(time.Year, time.Month, time.Day, time.Hour, time.Minute, time.Second, DateTimeKind.Utc).AddTicks(time.Microsecond * 10L)
            : null;

    public static string Text(MySqlDateTime time, bool hasTime) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.Year:D4}-{time.Month:D2}-{time.Day:D2}")
        + (hasTime ? string.Create(CultureInfo.InvariantCulture, $" {time.Hour:D2}:{time.Minute:D2}:{time.Second:D2}.{time.Microsecond:D6}") : "");

    /// <summary>Whether a NOT NULL column can be read as null.</summary>
    public bool MayBecomeNull(MySqlDbColumn column) =>
        options.ZeroDates == ZeroDateBehavior.ConvertToNull
        && (
            column.ProviderType is MySqlDbType.Date or MySqlDbType.DateTime or MySqlDbType.Timestamp
            || (column.ProviderType == MySqlDbType.Year && options.ReadsYearAsDate)
        );

    public ColumnType Of(MySqlDbColumn column)
    {
        var (at, name) = (column.ColumnOrdinal!.Value, column.ColumnName);
        return column.ProviderType switch
        {
            MySqlDbType.Bool => Plain(SchemaType.Boolean, reader => reader.GetBoolean(at)),
            MySqlDbType.Byte => Plain(SchemaType.Int8, reader => reader.GetValue(at)),
            MySqlDbType.UByte or MySqlDbType.Int16 => Plain(SchemaType.Int16, reader => reader.GetInt16(at)),
            MySqlDbType.UInt16 or MySqlDbType.Int24 or MySqlDbType.Int32 => Plain(SchemaType.Int32, reader => reader.GetInt32(at)),
            MySqlDbType.UInt24 or MySqlDbType.UInt32 or MySqlDbType.Int64 => Plain(SchemaType.Int64, reader => reader.GetInt64(at)),
            MySqlDbType.Bit when column.ColumnSize < 8 => Plain(SchemaType.Int8, reader => checked((sbyte)(ulong)reader.GetValue(at))),
            MySqlDbType.Bit when column.ColumnSize < 64 => Plain(SchemaType.Int64, reader => Unsigned((ulong)reader.GetValue(at))),
            MySqlDbType.UInt64 or MySqlDbType.Bit => new(SchemaBuilder.OfType(SchemaType.Int64).WithHint(MySqlTypeHints.Unsigned), reader =>
                Unsigned((ulong)reader.GetValue(at))
            ),
            MySqlDbType.Float => Plain(SchemaType.Float32, reader => reader.GetValue(at)),
            MySqlDbType.Double => Plain(SchemaType.Float64, reader => reader.GetValue(at)),
            MySqlDbType.Decimal or MySqlDbType.NewDecimal => NumericColumn.Of(
                column.NumericPrecision!.Value,
                column.NumericScale!.Value,
                mapping.Numbers,
                column.NumericPrecision <= SystemDecimalDigits
                    ? reader => reader.GetDecimal(at).ToString(CultureInfo.InvariantCulture)
                    : reader => WideDecimal(reader, at)
            ),
            MySqlDbType.Year when options.ReadsYearAsDate => new(LogicalTypes.DateBuilder(), reader => Year(reader.GetInt32(at), name)),
            MySqlDbType.Year => Plain(SchemaType.Int16, reader => (short)reader.GetInt32(at)),
            MySqlDbType.Date => new(LogicalTypes.DateBuilder(), reader => Date((MySqlDateTime)reader.GetValue(at), name)),
            MySqlDbType.Time => new(LogicalTypes.TimeBuilder(), reader => Time((TimeSpan)reader.GetValue(at)))
            {
                ReadExact = reader => DateTime.UnixEpoch + (TimeSpan)reader.GetValue(at),
            },
            MySqlDbType.DateTime or MySqlDbType.Timestamp => TimestampColumn.Of(
                reader => Instant((MySqlDateTime)reader.GetValue(at), column),
                mapping.Timestamps,
                zone
            ),
            MySqlDbType.Vector => Plain(SchemaType.Bytes, reader => MemoryMarshal.AsBytes(((ReadOnlyMemory<float>)reader.GetValue(at)).Span).ToArray()),
            _ => Plain(column.DataType == typeof(byte[]) ? SchemaType.Bytes : SchemaType.String, reader => reader.GetValue(at)),
        };
    }

    private static ColumnType Plain(SchemaType type, Func<DbDataReader, object> read) => new(SchemaBuilder.OfType(type), read);

    private static Schema TextSchema(string hint) => SchemaBuilder.OfType(SchemaType.String).WithHint(hint).Build();

    private static object Unsigned(ulong number) => number <= long.MaxValue ? (long)number : new OtherValue(WideInteger, new BigDecimal(number, 0));

    private static string WideDecimal(DbDataReader reader, int at)
    {
        try
        {
            return ((MySqlDataReader)reader).GetMySqlDecimal(at).ToString();
        }
        catch (FormatException error)
        {
            throw new DataException($"A value of {reader.GetName(at)} has more than 30 decimal places. Read it with CAST(... AS CHAR) in a query.", error);
        }
    }

    // TIME is a duration of up to 838 hours in either direction, but Connect's Time is a time of day.
    private static object Time(TimeSpan time) =>
        time >= TimeSpan.Zero && time.Days == 0
            ? DateTime.UnixEpoch.AddMilliseconds(time.Ticks / TimeSpan.TicksPerMillisecond)
            : new OtherValue(TimeText, MySqlValues.Duration(time));

    private object Year(int year, string column) => year == 0 ? ZeroDate(new(YearText, "0000"), column) : new DateTime(year, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private object Date(MySqlDateTime date, string column) => ToDateTime(date) ?? InvalidDate(date, new(DateText, Text(date, hasTime: false)), column);

    private object Instant(MySqlDateTime time, MySqlDbColumn column)
    {
        if (ToDateTime(time) is not { } local)
            return InvalidDate(time, AsText(time), column.ColumnName);
        if (column.ProviderType == MySqlDbType.Timestamp)
            return local - sessionOffset;
        return WallClock.InstantOf(local, zone) is { } instant ? instant : AsText(time);
    }

    // With another granularity, the column's other values are numbers or text.
    private OtherValue AsText(MySqlDateTime time) =>
        new(mapping.Timestamps == TimestampGranularity.ConnectLogical ? DateTimeText : Schema.String, Text(time, hasTime: true));

    private object InvalidDate(MySqlDateTime date, OtherValue text, string column) => date is { Year: 0, Month: 0, Day: 0 } ? ZeroDate(text, column) : text;

    private object ZeroDate(OtherValue text, string column) =>
        options.ZeroDates switch
        {
            ZeroDateBehavior.ConvertToNull => DBNull.Value,
            ZeroDateBehavior.Round => DateTime.SpecifyKind(DateTime.MinValue, DateTimeKind.Utc),
            ZeroDateBehavior.Exception => throw new DataException($"The column {column} contains a zero date, and zeroDateTimeBehavior is EXCEPTION."),
            _ => text with { Nearest = DateTime.SpecifyKind(DateTime.MinValue, DateTimeKind.Utc), IsAbsent = true },
        };
}
