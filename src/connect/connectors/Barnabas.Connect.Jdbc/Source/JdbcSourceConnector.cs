using System.Collections.Concurrent;
using System.Data.Common;
using Barnabas.Configuration;
using Barnabas.Configuration.JavaText;
using Barnabas.Connect.Config;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Jdbc.Source;

/// <summary>Reads the rows of tables or of a query. Polls the list of tables, and reconfigures its tasks when the list changes.</summary>
public sealed class JdbcSourceConnector : SourceConnector, IExtensibleConnector
{
    private const int MaxTablesInMessage = 10;

    private static readonly string[] AllTypes = ["TABLE", "PARTITIONED TABLE", "VIEW", "MATERIALIZED VIEW", "FOREIGN TABLE"];

    private readonly ConcurrentDictionary<string, JavaRegex?> _patterns = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private IReadOnlyList<IDatabaseDialectProvider> _dialects = [];
    private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();
    private JdbcSourceConfig? _config;
    private IReadOnlyList<TableId> _tables = [];
    private IReadOnlyList<TableId> _ignored = [];
    private Connections? _connections;
    private Task _watching = Task.CompletedTask;

    /// <inheritdoc/>
    public override string Version => JdbcPlugins.Version;

    /// <inheritdoc/>
    public override ConfigDef Config => JdbcSourceConfig.Definition;

    /// <inheritdoc/>
    public void UseExtensions(IReadOnlyList<IConnectorExtension> extensions) => _dialects = [.. extensions.OfType<IDatabaseDialectProvider>()];

    /// <inheritdoc/>
    public override bool UsesUndefinedKey(string key) => ConnectionKeys.IsForDriver(key);

    /// <inheritdoc/>
    public override ConnectTask NewTask() => new JdbcSourceTask { Dialects = _dialects };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> ValidateTogether(IReadOnlyDictionary<string, string> configs)
    {
        var errors = DialectCatalog.Validate(configs, _dialects);
        if (configs.GetValueOrDefault("mode")?.Trim() != "bulk" && RowLimit.ProblemOf(configs.GetValueOrDefault("query.suffix") ?? "") is { } problem)
            errors["query.suffix"] = problem;
        return errors;
    }

    /// <summary>Returns true for the incremental modes, which resume exactly at their offset. Returns false for <c>bulk</c>, which has no offset.</summary>
    public override bool? SupportsExactlyOnce(IReadOnlyDictionary<string, string> configs) => configs.GetValueOrDefault("mode", "bulk").Trim() != "bulk";

    /// <inheritdoc/>
    public override async Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _configs = configs;
        _config = new JdbcSourceConfig(configs);
        var dialect = DialectCatalog.Create(_config.Values, isQuoting: true, _dialects);
        var connections = _connections = new Connections(dialect, _config.Values, context.Time, context.Logger) { WaitsFor = context.WaitsFor };
        var connection = await connections.OpenAfterOutageAsync(cancellationToken);
        if (_config.Query.Length > 0)
        {
            await connections.CloseAsync(() => connection.DisposeAsync().AsTask());
            return;
        }

        var choice = await ListTablesAsync(context, dialect, connection, cancellationToken);
        if (choice.Ambiguous.Count > 0)
            throw new ConnectException(DescribeAmbiguity(choice));
        _tables = choice.Tables;
        _watching = WatchAsync(context, dialect, _stopping.Token);
    }

    /// <inheritdoc/>
    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks)
    {
        if (_config!.Query.Length > 0)
            return [_configs.Append(new(JdbcSourceConfig.TablesKey, "")).ToDictionary()];
        IReadOnlyList<TableId> tables;
        lock (_gate)
            tables = _tables;
        var groups = Math.Min(maxTasks, tables.Count);
        return
        [
            .. Enumerable
                .Range(0, groups)
                .Select(group =>
                    (IReadOnlyDictionary<string, string>)
                        _configs.Append(new(JdbcSourceConfig.TablesKey, TableId.Join(tables.Where((_, at) => at % groups == group)))).ToDictionary()
                ),
        ];
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        await _stopping.CancelLaterAsync();
        await _watching;
        _stopping.Dispose();
    }

    /// <inheritdoc/>
    public override TableCapture? CaptureOf(IEnumerable<IReadOnlyDictionary<string, string>> tasks)
    {
        var configs = tasks.ToList();
        var tables = configs.SelectMany(task => TableId.ParseList(task.GetValueOrDefault(JdbcSourceConfig.TablesKey, ""))).ToHashSet();
        if (tables.Count == 0)
            return null;
        var values = new JdbcSourceConfig(configs[0]).Values;
        return new TableCapture(
            (schema, table) => tables.Contains(new TableId(schema, table)) ? values.GetString("topic.prefix") + table : null,
            async cancellationToken =>
            {
                await using var connection = await DialectCatalog.Create(values, isQuoting: true, _dialects).OpenAsync(cancellationToken);
                return await DatabaseIdentity.ReadAsync(connection, cancellationToken);
            }
        );
    }

    private async Task WatchAsync(ConnectorContext context, IDatabaseDialect dialect, CancellationToken stopping)
    {
        while (true)
        {
            try
            {
                await Task.Delay(_config!.Values.GetMilliseconds("table.poll.interval.ms"), context.Time, stopping);
                var (tables, _, _) = await ListTablesAsync(context, dialect, await _connections!.OpenOnceAsync(stopping), stopping);
                if (tables.SequenceEqual(_tables))
                    continue;
                lock (_gate)
                    _tables = tables;
                JdbcLogMessages.TablesChanged(context.Logger, string.Join(", ", tables));
                context.RequestTaskReconfiguration();
            }
            catch (Exception) when (stopping.IsCancellationRequested)
            {
                // Drivers report a cancelled command with various exceptions.
                return;
            }
            catch (Exception error) when (Connections.IsDatabaseFailure(error))
            {
                context.WaitsFor($"The list of tables cannot be read: {error.Message}");
            }
            catch (Exception error)
            {
                context.Fail(error);
                return;
            }
        }
    }

    // Closes the connection. After a cancellation, that happens in the background once the driver returns.
    private async Task<TableChoice> ListTablesAsync(
        ConnectorContext context,
        IDatabaseDialect dialect,
        DbConnection connection,
        CancellationToken cancellationToken
    )
    {
        var (choice, problem) = await _connections!.WatchAsync(ListAndCloseAsync().WaitAsync(cancellationToken), cancellationToken);
        context.WaitsFor(problem);
        if (choice.Ignored.Count > 0 && !choice.Ignored.SequenceEqual(_ignored))
            JdbcLogMessages.TablesIgnored(context.Logger, Names(choice.Ignored));
        _ignored = choice.Ignored;
        context.Warns(choice.Ignored.Count > 0 ? DescribeIgnored(choice) : null);
        return choice;

        async Task<(TableChoice, string?)> ListAndCloseAsync()
        {
            await Task.Yield();
            await using (connection)
                return await ChooseTablesAsync(dialect, connection, cancellationToken);
        }
    }

    private async Task<(TableChoice Choice, string? Problem)> ChooseTablesAsync(
        IDatabaseDialect dialect,
        DbConnection connection,
        CancellationToken cancellationToken
    )
    {
        var all = await dialect.TablesAsync(connection, _config!.Values.FindString("schema.pattern"), _config.Values.GetList("table.types"), cancellationToken);
        var choice = TableChoice.Of([.. all.Where(IsChosen)], await dialect.PreferredSchemasAsync(connection, cancellationToken), _tables);
        if (choice.Ambiguous.Count > 0)
            return (choice, DescribeAmbiguity(choice));
        return (choice, choice.Tables.Count > 0 ? null : ExplainNoTables(await dialect.TablesAsync(connection, null, AllTypes, cancellationToken)));
    }

    private static string DescribeAmbiguity(TableChoice choice) =>
        $"The tables {Names(choice.Ambiguous)} have the same name and would share a topic. "
        + $"Select one with schema.pattern, or with schema.table in table.include.list.";

    private static string DescribeIgnored(TableChoice choice) =>
        $"The tables {Names(choice.Ignored)} are not read, because a table with the same name in another schema uses the topic. "
        + "Exclude them with schema.pattern or table.exclude.list, and read them with a connector that has another topic.prefix.";

    // The usual causes are a view, another schema or a typo.
    private string ExplainNoTables(IReadOnlyList<TableId> all)
    {
        var named = all.Where(IsChosen).ToList();
        if (named.Count > 0)
            return $"There is no table to read: schema.pattern or table.types excludes {Names(named)}.";
        return all.Count > 0
            ? $"There is no table to read: none matches the configuration. Available tables: {Names(all)}."
            : "There is no table to read: the database has none.";
    }

    private static string Names(IReadOnlyList<TableId> tables) =>
        string.Join(", ", tables.Take(MaxTablesInMessage)) + (tables.Count > MaxTablesInMessage ? $" and {tables.Count - MaxTablesInMessage} more" : "");

    private bool IsChosen(TableId table) => (_config!.Included.Count == 0 || Matches(_config.Included, table)) && !Matches(_config.Excluded, table);

    private bool Matches(IReadOnlyList<string> patterns, TableId table) =>
        patterns.Any(pattern =>
            pattern.Equals(table.Name, _config!.Names)
            || TableId.Parse(pattern).ToString().Equals(table.ToString(), _config.Names)
            || IsMatch(pattern, table.ToString())
            || IsMatch(pattern, table.Name)
        );

    private bool IsMatch(string pattern, string name)
    {
        // Most patterns are plain names, which avoids loading the regex engine.
        if (pattern.All(c => char.IsLetterOrDigit(c) || c == '_'))
            return pattern == name;
        return _patterns.GetOrAdd(pattern, Compile)?.Matches(name) == true;
    }

    // An entry that does not compile is a plain name with metacharacters, unless it has a flag or a property. Ignoring those would read excluded tables.
    private static JavaRegex? Compile(string pattern)
    {
        try
        {
            return JavaRegex.OfSetting("table.include.list or table.exclude.list", pattern);
        }
        catch (ConfigException) when (!pattern.Contains("(?", StringComparison.Ordinal) && !pattern.Contains(@"\p{", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }
    }
}
