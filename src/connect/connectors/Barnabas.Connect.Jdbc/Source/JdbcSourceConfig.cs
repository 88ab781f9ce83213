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

    private const string Database = "Database";
    private const string Mode = "Mode";
    private const string Connector = "Connector";

    public static readonly ConfigDef Definition = ConnectionKeys
        .Define()
        .Define(List("table.whitelist", Database, "The tables to read; the older name of table.include.list."))
        .Define(List("table.blacklist", Database, "The tables not to read; the older name of table.exclude.list."))
        .Define(List("table.include.list", Database, "Regular expressions of the tables to read, as schema.table."))
        .Define(List("table.exclude.list", Database, "Regular expressions of the tables not to read, as schema.table."))
        .Define(
            new("catalog.pattern", ConfigType.String)
            {
                Default = null,
                Group = Database,
                Documentation = "For MySQL and MariaDB, a LIKE pattern of the databases to read; defaults to the URL's database.",
            }
        )
        .Define(
            new("schema.pattern", ConfigType.String)
            {
                Default = null,
                Group = Database,
                Documentation = "A LIKE pattern of the schemas to search for tables.",
            }
        )
        .Define(
            new("numeric.mapping", ConfigType.String)
            {
                Default = "none",
                Validator = ConfigValidators.OneOfIgnoringCase("none", "precision_only", "best_fit", "best_fit_eager_double"),
                Group = Database,
                Documentation = "How NUMERIC columns are read: as Decimal, as integers, or as integers and doubles where they fit.",
            }
        )
        .Define(
            new("numeric.precision.mapping", ConfigType.Boolean)
            {
                Default = "false",
                Importance = ConfigImportance.Low,
                Group = Database,
                Documentation = "The legacy equivalent of numeric.mapping=precision_only. numeric.mapping takes precedence.",
            }
        )
        .Define(
            new("mode", ConfigType.String)
            {
                Validator = ConfigValidators.OneOf("bulk", "timestamp", "incrementing", "timestamp+incrementing"),
                Importance = ConfigImportance.High,
                Group = Mode,
                Documentation = "How new rows are found.",
            }
        )
        .Define(
            new("incrementing.column.name", ConfigType.String)
            {
                Default = "",
                Group = Mode,
                Documentation = "The strictly increasing column. If empty, the table's auto-increment column is used.",
            }
        )
        .Define(List("timestamp.column.name", Mode, "The columns with the last modification time. The first non-null value is used."))
        .Define(
            List(
                "incrementing.column.mapping",
                Mode,
                "The incrementing column per table, as regex:column, where the regex matches schema.table. Other tables use incrementing.column.name."
            )
        )
        .Define(List("timestamp.columns.mapping", Mode, "The timestamp columns per table, as regex:[column|column]. Other tables use timestamp.column.name."))
        .Define(
            new("timestamp.initial", ConfigType.Long)
            {
                Default = null,
                Importance = ConfigImportance.Low,
                Group = Mode,
                Documentation = "The starting timestamp, in Unix epoch milliseconds; -1 for the current time.",
            }
        )
        .Define(
            new("timestamp.delay.interval.ms", ConfigType.Long)
            {
                Default = "0",
                Importance = ConfigImportance.High,
                Group = Connector,
                Documentation = "The delay after a row's timestamp before the row is read, so that slow transactions are not missed.",
            }
        )
        .Define(
            new("timestamp.granularity", ConfigType.String)
            {
                Default = "connect_logical",
                Validator = ConfigValidators.OneOfIgnoringCase([.. Enum.GetNames<TimestampGranularity>().Select(SnakeCase)]),
                Importance = ConfigImportance.Low,
                Group = Connector,
                Documentation =
                    "The representation of timestamps: "
                    + "Connect's Timestamp in milliseconds, or microseconds or nanoseconds as an int64, a string or an ISO date and time.",
            }
        )
        .Define(
            new("special.dates.as.text", ConfigType.Boolean)
            {
                Default = null,
                Importance = ConfigImportance.Low,
                Group = Connector,
                Documentation =
                    "Whether an infinite or zero date is read as a string, which changes its field's type. Otherwise it becomes null, or the first or "
                    + "last date. Defaults to false with a schema registry converter, and to true otherwise.",
            }
        )
        .Define(
            new("validate.non.null", ConfigType.Boolean)
            {
                Default = "true",
                Importance = ConfigImportance.Low,
                Group = Mode,
                Documentation = "Whether the incrementing and timestamp columns must be NOT NULL.",
            }
        )
        .Define(
            new("query", ConfigType.String)
            {
                Default = "",
                Group = Mode,
                Documentation = "A query to read instead of tables.",
            }
        )
        .Define(
            new("query.masked", ConfigType.Password)
            {
                Default = null,
                Group = Mode,
                Documentation = "Like query, for a query that contains secrets.",
            }
        )
        .Define(
            new("query.suffix", ConfigType.String)
            {
                Default = "",
                Importance = ConfigImportance.Low,
                Group = Mode,
                Documentation = "Text to append to each query.",
            }
        )
        .Define(
            new("table.types", ConfigType.List)
            {
                Default = "TABLE",
                Importance = ConfigImportance.Low,
                Group = Connector,
                Documentation = "The table types to read.",
            }
        )
        .Define(
            new("poll.interval.ms", ConfigType.Int)
            {
                Default = "5000",
                Importance = ConfigImportance.High,
                Group = Connector,
                Documentation = "The interval between polls for new rows, in milliseconds.",
            }
        )
        .Define(
            new("batch.max.rows", ConfigType.Int)
            {
                Default = "1000",
                Validator = ConfigValidators.AtLeast("1"),
                Importance = ConfigImportance.Low,
                Group = Connector,
                Documentation = "The number of rows in a batch. Rows that share an offset can exceed it.",
            }
        )
        .Define(
            new("table.poll.interval.ms", ConfigType.Long)
            {
                Default = "60000",
                Importance = ConfigImportance.Low,
                Group = Connector,
                Documentation = "The interval between polls for new tables, in milliseconds.",
            }
        )
        .Define(
            new("topic.prefix", ConfigType.String)
            {
                Importance = ConfigImportance.High,
                Group = Connector,
                Documentation = "The prefix that is prepended to a table name to form its topic name. With query, it is the full topic name.",
            }
        )
        .Define(
            new("transaction.isolation.mode", ConfigType.String)
            {
                Default = "DEFAULT",
                Validator = ConfigValidators.OneOfIgnoringCase("DEFAULT", "READ_UNCOMMITTED", "READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"),
                Importance = ConfigImportance.Low,
                Group = Database,
                Documentation = "The transaction isolation level for reads.",
            }
        );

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

    // For example, MicrosLong becomes micros_long.
    private static string SnakeCase(string name) =>
        string.Concat(
            name.Select((letter, at) => char.IsUpper(letter) && at > 0 ? "_" + char.ToLowerInvariant(letter) : char.ToLowerInvariant(letter).ToString())
        );

    private static ConnectKey List(string name, string group, string documentation) =>
        new(name, ConfigType.List)
        {
            Default = "",
            Group = group,
            Documentation = documentation,
        };
}
