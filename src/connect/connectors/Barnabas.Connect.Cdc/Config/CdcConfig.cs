using Barnabas.Configuration;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Cdc.Config;

/// <summary>The behavior that <c>snapshot.mode</c> selects.</summary>
/// <param name="CopiesRows">Whether a connector without an offset takes a snapshot.</param>
/// <param name="Streams">Whether the log is read.</param>
/// <param name="RecoversFromGap">Whether a lost log position causes a new snapshot instead of a failure.</param>
internal sealed record SnapshotPolicy(bool CopiesRows, bool Streams = true, bool RecoversFromGap = false);

/// <summary>The parsed configuration of a connector. Immutable.</summary>
internal sealed class CdcConfig
{
    private readonly NameFilter _namespaces;
    private readonly NameFilter _tables;
    private readonly List<(NameFilter Table, string[] Columns)> _keys = [];

    /// <exception cref="ConfigException">A value is invalid or unsupported.</exception>
    public CdcConfig(DatabaseKind kind, IReadOnlyDictionary<string, string> configs)
    {
        Kind = kind;
        Values = kind.Keys.Parse(DebeziumKeys.Normalize(configs));
        Prefix = Values.FindString("topic.prefix") ?? "";
        if (Prefix.Length == 0 || !Prefix.All(TopicNames.IsValid))
            throw new ConfigException("topic.prefix", Prefix, "It is required, and may contain only letters, digits, dots, hyphens and underscores");
        Topics = TopicNames.Of(Prefix, Values);
        (_namespaces, _tables, Columns) = (NameFilter.Of(Values, kind.NamespaceKey), NameFilter.Of(Values, "table"), NameFilter.Of(Values, "column"));
        var filters =
            from scope in new[] { kind.NamespaceKey, "table" }
            from list in (string[])["include", "exclude"]
            select Values.FindString($"{scope}.{list}.list");
        FiltersHash = System.IO.Hashing.Crc32.HashToUInt32(System.Text.Encoding.UTF8.GetBytes(string.Join('\n', filters)));
        (SnapshotTables, TypedColumns) = (Filter("snapshot.include.collection.list"), Filter("column.propagate.source.type"));
        TypedTypes = Filter("datatype.propagate.source.type");
        ColumnRules = new ColumnRules(Values.Originals);
        HidingFilters = [.. ColumnRules.Masks.Append(Filter("column.exclude.list")).Where(filter => !filter.IsEmpty)];
        SkippedOperations = ParseSkippedOperations();
        Snapshot = ParseSnapshotPolicy();
        SignalTable = ParseSignalTable();
        Placeholder = new UnchangedValue(Values.GetString(UnchangedValue.Key));
        ParseKeys();
        foreach (var table in Values.GetList("snapshot.select.statement.overrides"))
        {
            var key = "snapshot.select.statement.overrides." + table;
            SnapshotQueries[table.Replace("\"", "", StringComparison.Ordinal)] = Values.Originals.GetValueOrDefault(key)?.Trim().TrimEnd(';')
                ?? throw new ConfigException(key, null, "The query is missing");
        }
    }

    public DatabaseKind Kind { get; }

    public ConfigValues Values { get; }

    public string Prefix { get; }

    public TopicNames Topics { get; }

    /// <inheritdoc cref="Sdk.SourceTaskContext.RegistersSchemas"/>
    public bool RegistersSchemas { get; init; }

    /// <summary>The connector's name.</summary>
    public string Name => Values.Originals.GetValueOrDefault("name") ?? Prefix;

    /// <summary>Changes with the settings that select the captured tables.</summary>
    public long FiltersHash { get; }

    public NameFilter Columns { get; }

    public NameFilter SnapshotTables { get; }

    public NameFilter TypedColumns { get; }

    public NameFilter TypedTypes { get; }

    public ColumnRules ColumnRules { get; }

    /// <summary>The patterns of the masked and the excluded columns.</summary>
    public IReadOnlyList<NameFilter> HidingFilters { get; }

    /// <summary>The codes of the operations that produce no events.</summary>
    public string SkippedOperations { get; }

    public SnapshotPolicy Snapshot { get; }

    /// <summary>Custom snapshot queries by table name.</summary>
    public Dictionary<string, string> SnapshotQueries { get; } = new(StringComparer.OrdinalIgnoreCase);

    public TableName? SignalTable { get; }

    public UnchangedValue Placeholder { get; }

    public string HeartbeatTopic =>
        Values.GetString("topic.heartbeat.name") is { Length: > 0 } name ? name : Topics.Join(Values.GetString("topic.heartbeat.prefix"), Prefix);

    public string TransactionTopic =>
        Values.Originals.GetValueOrDefault("transaction.topic")?.Replace("${database.server.name}", Prefix, StringComparison.Ordinal)
        ?? Topics.Join(Prefix, Values.GetString("topic.transaction"));

    /// <summary>Returns the value of an enumerated key in lowercase.</summary>
    public string Choice(string key) => Values.FindString(key)?.ToLowerInvariant() ?? "";

    public bool IsCaptured(TableName table) => IsCaptured(table.Namespace) && _tables.Accepts(table.ToString());

    /// <summary>Whether a schema of PostgreSQL or a database of MySQL passes the filters.</summary>
    public bool IsCaptured(string schema) =>
        _namespaces.Accepts(schema) && !(Values.GetBoolean("table.ignore.builtin") && Kind.SystemNamespaces.Contains(schema));

    public bool IsSignalTable(TableName table) => SignalTable?.ToString().Equals(table.ToString(), StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Whether the connector reads a table's changes, for events or for signals.</summary>
    public bool IsRead(TableName table) => IsCaptured(table) || IsSignalTable(table);

    /// <summary>Returns the positions of the columns of a table's record key.</summary>
    public int[] KeyOf(TableDefinition table)
    {
        int[] custom =
        [
            .. (
                from entry in _keys
                where Selects(entry.Table, table.Name)
                from filter in entry.Columns.Select(column => new NameFilter("message.key.columns", column))
                from column in table.Columns.Index()
                where filter.Matches(column.Item.Name)
                select column.Index
            ).Distinct(),
        ];
        return custom.Length > 0 ? custom : table.Key;
    }

    /// <summary>Whether <c>message.key.columns</c> has an entry for a table.</summary>
    public bool HasCustomKey(TableName table) => _keys.Exists(entry => Selects(entry.Table, table));

    private bool Selects(NameFilter filter, TableName table) =>
        filter.Matches(table.ToString()) || filter.Matches($"{Values.Originals.GetValueOrDefault("database.dbname")}.{table}");

    private NameFilter Filter(string key) => new(key, Values.GetString(key));

    private string ParseSkippedOperations()
    {
        var codes = Values.GetList("skipped.operations").Select(code => code.ToLowerInvariant()).Where(code => code is not ("none" or "r" or "")).ToList();
        return codes.TrueForAll(code => code is "c" or "u" or "d" or "t")
            ? string.Concat(codes)
            : throw new ConfigException("skipped.operations", string.Join(',', codes), "The operations are c, u, d and t, or none");
    }

    private SnapshotPolicy ParseSnapshotPolicy()
    {
        return Choice("snapshot.mode") switch
        {
            "initial" or "exported" => new(CopiesRows: true),
            "initial_only" => new(CopiesRows: true, Streams: false),
            "when_needed" or "always" => new(CopiesRows: true, RecoversFromGap: true),
            "configuration_based" => new(Flag("snapshot.data"), Flag("start.stream"), Flag("snapshot.on.data.error")),
            _ => new(CopiesRows: false),
        };

        bool Flag(string name) => Values.GetBoolean("snapshot.mode.configuration.based." + name);
    }

    private TableName? ParseSignalTable() =>
        Values.GetString("signal.data.collection").Replace("\"", "", StringComparison.Ordinal).Split('.') switch
        {
            [""] => null,
            [.., var schema, var table] => new(schema, table),
            var other => throw new ConfigException("signal.data.collection", other[0], $"Specify it as {Kind.NamespaceKey}.table"),
        };

    private void ParseKeys()
    {
        const string Key = "message.key.columns";
        foreach (var entry in Values.GetString(Key).Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (entry.Split(':', 2) is not [var table, var columns] || new NameFilter(Key, columns).IsEmpty)
                throw new ConfigException(Key, entry, "Each entry must have the form table:column,column");
            _keys.Add((new NameFilter(Key, table), columns.Split(',')));
        }
    }
}
