using System.Text;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Schemas;
using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;
using Barnabas.Operations.Probing;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Sql.Continuous;

/// <summary>An invalid setting of the connector.</summary>
internal sealed class SettingException(string key, string message) : Errors.ConnectException($"{key}: {message}")
{
    public string Key => key;

    public string Reason => message;
}

/// <summary>The connector's validated settings.</summary>
internal sealed class SqlConfig
{
    public const string TaskCountKey = "task.count";
    public const string DeadLetterKey = "errors.deadletterqueue.topic.name";

    private const string RegistryKey = "schema.registry.url";

    private static readonly TimeSpan MaxWindow = TimeSpan.FromDays(365);

    private readonly ConfigValues _values;

    /// <exception cref="ConfigException">A setting is missing.</exception>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public SqlConfig(IReadOnlyDictionary<string, string> configs)
    {
        _values = Definition.Parse(configs);
        (Sql, Output) = (_values.GetString("query"), _values.GetString("topic"));
        try
        {
            TopicValidator.Name.EnsureValid("topic", Output);
        }
        catch (ConfigException)
        {
            throw new SettingException("topic", "A topic's name has 1 to 249 ASCII letters, digits, dots, underscores and hyphens.");
        }
        Declared = Check("columns", () => Column.ParseList(_values.GetString("columns")));
        Timeout = DurationOf("query.timeout", TimeSpan.FromMilliseconds(1));
        if (_values.FindString("window.size") is { Length: > 0 })
        {
            var (size, grace) = (DurationOf("window.size", TimeSpan.FromMilliseconds(1)), DurationOf("window.grace", TimeSpan.Zero));
            Window = new((long)size.TotalMilliseconds, (long)grace.TotalMilliseconds, (long)DurationOf("window.idle.timeout", TimeSpan.Zero).TotalMilliseconds);
        }
        else if (
            Definition.Keys.FirstOrDefault(key =>
                key.Name.StartsWith("window.", StringComparison.Ordinal) && key.Name != "window.size" && _values.IsGiven(key.Name)
            ) is
            { } unused
        )
        {
            throw new SettingException(unused.Name, "The setting needs window.size.");
        }
        TimeColumn = _values.FindString("window.time.column") is { Length: > 0 } time && time != "_timestamp" ? time.Trim('"') : null;
        Key = [.. _values.GetList("key.columns").Select(name => name.Trim('"'))];
        Input = Check("query", FindInput);
        if (Output == Input || (FindDefaultDeadLetterTopic(configs) ?? configs.GetValueOrDefault(DeadLetterKey)?.Trim()) == Input)
            throw new SettingException(Output == Input ? "topic" : DeadLetterKey, $"The query reads {Input}, so it would read its own records again.");
    }

    public static ConfigDef Definition { get; } =
        new ConfigDef()
            .Define(new("query", ConfigType.String) { Importance = ConfigImportance.High, Documentation = "A SELECT statement on one topic." })
            .Define(new("topic", ConfigType.String) { Importance = ConfigImportance.High, Documentation = "The topic that receives the rows." })
            .Define(
                new("key.columns", ConfigType.List)
                {
                    Default = "",
                    Documentation = "The result columns that form the key: a value for one, a struct for several.",
                }
            )
            .Text("columns", "", "Types to use instead of the inferred ones, such as: device TEXT, temp REAL.")
            .Text("window.size", null, "The length of the tumbling windows, such as 1m. If unset, the query runs for each record.")
            .Text("window.time.column", "_timestamp", "The field that holds the event time, as ISO 8601 text or a Unix epoch time.")
            .Text("window.grace", "10s", "How long a window stays open after its end, in event time.")
            .Text("window.idle.timeout", "30s", "The time without records after which a fully read partition no longer keeps windows open.")
            .Text("query.timeout", "1m", "The time limit of the statement, for one record or window.")
            .Text(RegistryKey, null, "The registry for Avro, Protobuf and JSON Schema records. Defaults to the registry of the connector's value converter.")
            .Define(
                new("basic.auth.user.info", ConfigType.Password) { Default = null, Documentation = "The registry's HTTP Basic credentials, as user:password." }
            );

    public string Sql { get; }

    public string Input { get; }

    public string Output { get; }

    public IReadOnlyList<Column> Declared { get; }

    public IReadOnlyList<string> Key { get; }

    public TimeSpan Timeout { get; }

    /// <summary>Null if the query runs for each record.</summary>
    public WindowRules? Window { get; }

    /// <summary>The field of the event time, or null for the record's timestamp.</summary>
    public string? TimeColumn { get; }

    /// <summary>Changes if the stored column types no longer apply.</summary>
    public long Fingerprint => Crc32C.Compute(Encoding.UTF8.GetBytes($"{Sql}\0{Column.FormatList(Declared)}\0{string.Join(',', Key)}"));

    /// <summary>The window bounds, and the metadata columns that the query names. <c>SELECT *</c> does not copy the others to the output.</summary>
    public List<Column> Metadata => [.. Window is null ? [] : Column.WindowBounds, .. Column.AllMetadata.Where(column => QueryPlan.Mentions(Sql, column.Name))];

    /// <summary>Returns the topic for bad and late records, or null if the user has chosen what happens to them.</summary>
    public static string? FindDefaultDeadLetterTopic(IReadOnlyDictionary<string, string> configs) =>
        string.IsNullOrWhiteSpace(configs.GetValueOrDefault(DeadLetterKey)) && string.IsNullOrWhiteSpace(configs.GetValueOrDefault("errors.tolerance"))
            ? $"{configs.GetValueOrDefault("topic")?.Trim()}-rejected"
            : null;

    public RegistryReader? CreateRegistry()
    {
        var prefix = _values.FindString(RegistryKey) is { Length: > 0 } ? "" : "value.converter.";
        var settings = _values
            .Originals.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(pair => pair.Key[prefix.Length..], pair => pair.Value);
        return settings.GetValueOrDefault(RegistryKey) is { Length: > 0 } ? new(settings) : null;
    }

    private static T Check<T>(string key, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (QueryException error)
        {
            throw new SettingException(key, error.Message);
        }
    }

    private TimeSpan DurationOf(string key, TimeSpan min) =>
        TimeRange.ParseDuration(_values.GetString(key)) is { } duration && duration >= min && duration <= MaxWindow
            ? duration
            : throw new SettingException(key, $"Use a duration such as 30s, 5m or 1h, from {min.TotalMilliseconds}ms to {MaxWindow.TotalDays}d.");

    // Only the records show which fields exist, so this assumes that the topic has those that the query names.
    private string FindInput()
    {
        var limits = new QueryLimits(0, Timeout, TimeProvider.System);
        Dictionary<string, List<Column>> tables = [];
        List<Column> columns = [.. Column.AllMetadata, .. Window is null ? [] : Column.WindowBounds];
        QueryProgram program;
        while (true)
        {
            try
            {
                program = QueryPlan.Explain(Sql, tables, limits);
                break;
            }
            catch (QueryException error) when (error.MissingTable is { } name)
            {
                if (tables.ContainsKey(name))
                    throw new QueryException($"Put the topic's name in double quotes: {Database.Quote(name)}.");
                if (tables.Count > 0)
                    throw new QueryException($"A continuous query reads one topic, but this one reads {tables.Keys.Single()} and {name}.");
                tables[name] = columns;
            }
            catch (QueryException error) when (error.MissingColumn is { } name && QueryPlan.TryAssume(columns, name))
            {
                continue;
            }
        }
        if (tables.Count == 0)
            throw new QueryException("The query must read a topic.");
        if (Window is null && program is { CombinesRows: true, ExpandsRows: false })
            throw new QueryException("An aggregate, DISTINCT or OVER needs window.size. Without it, the query runs for each record separately.");
        if (!Sql.Replace("(*)", "", StringComparison.Ordinal).Contains('*'))
        {
            using var database = QueryPlan.CreateEmpty(tables, limits);
            _ = new ResultRecords(this, new QueryRows(database, Sql).Columns, []);
        }
        return tables.Keys.Single();
    }
}
