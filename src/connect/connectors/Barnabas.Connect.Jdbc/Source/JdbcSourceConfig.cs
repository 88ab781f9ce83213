using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>How new rows are detected.</summary>
public enum SourceMode
{
    /// <summary>Reads all rows on every poll.</summary>
    Bulk,

    /// <summary>Reads rows with a higher incrementing value.</summary>
    Incrementing,

    /// <summary>Reads rows with a later timestamp.</summary>
    Timestamp,

    /// <summary>Reads rows with a later timestamp, or the same timestamp and a higher incrementing value.</summary>
    TimestampIncrementing,
}

/// <summary>The source's configuration.</summary>
internal sealed class JdbcSourceConfig
{
    public const string TablesKey = "tables";

    /// <summary>The value of <c>timestamp.initial</c> that means the current time.</summary>
    public const long Now = -1;

    public static readonly ConfigDef Definition = ConnectionKeys.Define().DefineTable(typeof(JdbcSourceConfig).Assembly, "source.txt");

    public JdbcSourceConfig(IReadOnlyDictionary<string, string> configs)
    {
        Values = Definition.Parse(configs);
        var query = Values.FindString("query.masked") is { Length: > 0 } masked ? masked : Values.GetString("query");
        Query = SqlText.WithoutTerminator(query.Trim().TrimEnd(';', ' ', '\t', '\r', '\n'));
        var include = Values.GetList("table.whitelist");
        Included = include.Count > 0 ? include : Values.GetList("table.include.list");
        Excluded = [.. Values.GetList("table.blacklist"), .. Values.GetList("table.exclude.list")];
        if (Query.Length > 0 && Included.Count > 0)
            throw new ConfigException("query may not be combined with whole-table copying settings.");
        if (include.Count > 0 && Values.GetList("table.blacklist").Count > 0)
            throw new ConfigException("table.whitelist and table.blacklist are exclusive.");
        QueryMode = Values.GetString("mode") switch
        {
            "bulk" => SourceMode.Bulk,
            "incrementing" => SourceMode.Incrementing,
            "timestamp" => SourceMode.Timestamp,
            _ => SourceMode.TimestampIncrementing,
        };
        if (
            QueryMode is SourceMode.Timestamp or SourceMode.TimestampIncrementing
            && Values.GetList("timestamp.column.name").Count == 0
            && (Query.Length > 0 || Values.GetList("timestamp.columns.mapping").Count == 0)
        )
            throw new ConfigException("timestamp.column.name", "", $"a timestamp column must be given with mode={Values.GetString("mode")}");
    }

    public ConfigValues Values { get; }

    public string Query { get; }

    public IReadOnlyList<string> Included { get; }

    public IReadOnlyList<string> Excluded { get; }

    public SourceMode QueryMode { get; }

    public bool RequiresExactlyOnce =>
        string.Equals(Values.Originals.GetValueOrDefault("exactly.once.support"), "required", StringComparison.OrdinalIgnoreCase);

    /// <summary>The starting timestamp in Unix epoch milliseconds; <see cref="Now"/> for the current time, or null to start at the first row.</summary>
    public long? InitialTime => Values.IsGiven("timestamp.initial") ? Values.GetLong("timestamp.initial") : null;

    /// <summary>The comparison for table names. Unquoted identifiers are case-insensitive.</summary>
    public StringComparison Names =>
        Values.GetString("quote.sql.identifiers").Equals("NEVER", StringComparison.OrdinalIgnoreCase)
            ? StringComparison.OrdinalIgnoreCase
            : StringComparison.Ordinal;

    public ValueMapping Mapping =>
        new(
            !Values.IsGiven("numeric.mapping") && Values.GetBoolean("numeric.precision.mapping")
                ? NumericMapping.PrecisionOnly
                : Named<NumericMapping>("numeric.mapping"),
            Named<TimestampGranularity>("timestamp.granularity")
        );

    public System.Data.IsolationLevel? Isolation =>
        Values.GetString("transaction.isolation.mode").ToUpperInvariant() switch
        {
            "READ_UNCOMMITTED" => System.Data.IsolationLevel.ReadUncommitted,
            "READ_COMMITTED" => System.Data.IsolationLevel.ReadCommitted,
            "REPEATABLE_READ" => System.Data.IsolationLevel.RepeatableRead,
            "SERIALIZABLE" => System.Data.IsolationLevel.Serializable,
            _ => null,
        };

    /// <summary>The mapping of a table's rows. Unless <c>timestamp.granularity</c> is set, the times in its primary key keep their microseconds.</summary>
    public ValueMapping MappingOf(IReadOnlyList<ColumnDefinition> columns) =>
        Values.IsGiven("timestamp.granularity")
            ? Mapping
            : Mapping with
            {
                KeyColumns = columns.Where(column => column.IsPrimaryKey).ToDictionary(column => column.Name, column => column.SqlType),
            };

    /// <summary>The incrementing column of a table, or of the query; empty for the auto-increment column.</summary>
    public string IncrementingColumnOf(TableId? table) => Mapped("incrementing.column.mapping", table) ?? Values.GetString("incrementing.column.name");

    /// <summary>The timestamp columns of a table, or of the query.</summary>
    public IReadOnlyList<string> TimestampColumnsOf(TableId? table) =>
        Mapped("timestamp.columns.mapping", table)?.Trim('[', ']').Split('|', StringSplitOptions.TrimEntries) ?? Values.GetList("timestamp.column.name");

    private string? Mapped(string key, TableId? table) =>
        table is null
            ? null
            : (
                from pair in Values.GetList(key)
                let colon = pair.LastIndexOf(':')
                where colon > 0 && JavaPatternValidator.Whole(key, pair[..colon].TrimEnd()).IsMatch(table.ToString())
                select pair[(colon + 1)..].TrimStart()
            ).FirstOrDefault();

    private T Named<T>(string key)
        where T : struct, Enum => Enum.Parse<T>(Values.GetString(key).Replace("_", "", StringComparison.Ordinal), ignoreCase: true);
}
