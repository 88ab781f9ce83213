using Barnabas.Configuration;
using Barnabas.Connect.Jdbc;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tests.Support;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Tests;

/// <summary>JDBC dialects that are registered by a plugin or in code.</summary>
public sealed class JdbcDialectPluginTests
{
    // A database of text columns, written against the public API only. SQLite is its ADO.NET driver.
    private const string Plugin = """
        using System.Data.Common;
        using System.Linq;
        using Barnabas.Connect.Data;
        using Barnabas.Connect.Jdbc.Dialects;

        public sealed class TextProvider : IDatabaseDialectProvider
        {
            public string Name => "TextDatabaseDialect";
            public IReadOnlyList<string> UrlPrefixes => ["jdbc:text:"];
            public IDatabaseDialect Create(DialectSettings settings) => new TextDialect(settings.Url.Replace("jdbc:text:", ""));
        }

        internal sealed class TextDialect(string file) : IDatabaseDialect, ISourceDialect, ISinkDialect
        {
            public string Name => "TextDatabaseDialect";
            public string Place => file;
            public ISourceDialect Source => this;
            public ISinkDialect Sink => this;
            public string Quote(string identifier) => $"[{identifier}]";
            public string Quote(TableId table) => Quote(table.Name);

            public async Task<DbConnection> OpenAsync(CancellationToken token)
            {
                var connection = new Microsoft.Data.Sqlite.SqliteConnection($"Data Source={file};Pooling=false");
                await connection.OpenAsync(token);
                return connection;
            }

            public string AddParameter(DbCommand command, object value)
            {
                var parameter = command.CreateParameter();
                (parameter.ParameterName, parameter.Value) = ($"@p{command.Parameters.Count}", value);
                command.Parameters.Add(parameter);
                return parameter.ParameterName;
            }

            public async Task<IReadOnlyList<TableId>> TablesAsync(DbConnection db, string? schema, IReadOnlyList<string> types, CancellationToken token) =>
                [.. (await NamesAsync(db, "sqlite_master", token)).Select(name => new TableId(null, name))];

            public async Task<IReadOnlyList<ColumnDefinition>> ColumnsAsync(DbConnection db, TableId table, CancellationToken token) =>
                [.. (await NamesAsync(db, $"pragma_table_info('{table.Name}')", token))
                    .Select(name => new ColumnDefinition(name, "TEXT", true, false, null, null))];

            public Task<DbDataReader> ExecuteAsync(DbCommand command, CancellationToken token) => command.ExecuteReaderAsync(token);

            public RowReader ReaderFor(DbDataReader reader, string schemaName, ValueMapping mapping, IReadOnlySet<string> required)
            {
                var schema = SchemaBuilder.Struct().Named(schemaName);
                var columns = Enumerable.Range(0, reader.FieldCount).ToList();
                foreach (var column in columns) schema.Field(reader.GetName(column), Schema.OptionalString);
                return new RowReader(
                    schema.Build(), [.. columns.Select(column => (Func<DbDataReader, object>)(row => row.GetString(column).ToUpperInvariant()))]);
            }

            public bool IsRefusal(DbException error) => !error.IsTransient;
            public string AddText(DbCommand command, string value) => AddParameter(command, value);
            public Task<IReadOnlyList<ResultColumn>> DescribeAsync(DbConnection db, string query, CancellationToken token) => throw new NotSupportedException();
            public Task<DateTime> NowAsync(DbConnection db, CancellationToken token) => throw new NotSupportedException();
            public string? TimeOf(DbDataReader reader, int column) => throw new NotSupportedException();
            public string TimeOf(DateTime instant) => throw new NotSupportedException();
            public string EndOf(DateTime now, string typeName) => throw new NotSupportedException();
            public DateTime? InstantOf(string time) => throw new NotSupportedException();

            string ISinkDialect.Name(string identifier) => Quote(identifier);
            public string? TypeFor(Schema schema) => "TEXT";
            public string Literal(object value, Schema schema) => $"'{value}'";
            public IEnumerable<string> AddColumns(string table, IReadOnlyList<string> columns) => columns.Select(column => $"alter table {table} add {column}");

            public async Task<TargetTable?> FindAsync(DbConnection db, TableId table, CancellationToken token) =>
                await ColumnsAsync(db, table, token) is { Count: > 0 } all ? new(Quote(table), [.. all.Select(c => new TargetColumn(c.Name, "TEXT"))]) : null;

            public async Task WriteAsync(DbTransaction transaction, TableWrite write, IReadOnlyList<object?[]> rows, CancellationToken token)
            {
                await using var command = transaction.Connection!.CreateCommand();
                var values = rows.Select(row => $"({string.Join(',', row.Select(value => AddParameter(command, $"{value}!")))})");
                command.CommandText = $"insert into {write.Table.Name} values {string.Join(',', values)}";
                await command.ExecuteNonQueryAsync(token);
            }

            private static async Task<List<string>> NamesAsync(DbConnection db, string table, CancellationToken token)
            {
                await using var command = db.CreateCommand();
                command.CommandText = $"select name from {table}";
                await using var reader = await command.ExecuteReaderAsync(token);
                return [.. reader.Cast<DbDataRecord>().Select(row => row.GetString(0))];
            }
        }
        """;

    private static readonly IDatabaseDialectProvider[] Providers =
    [
        new Provider("Maria", "jdbc:tidb:", "jdbc:maria:"),
        new Provider("Aurora", "jdbc:tidb:aurora:"),
        new Provider("Other", "jdbc:maria:"),
        new Provider("SqliteCipher", "jdbc:sqlite:"),
    ];

    [Fact]
    public async Task A_dialect_in_the_plugin_path_is_selected_by_URL_for_a_source_and_by_name_for_a_sink()
    {
        var folder = Directory.CreateTempSubdirectory("barnabas-dialect-").FullName;
        try
        {
            PluginTests.Compile(Plugin, Path.Combine(folder, "TextDialect.dll"));

            // A build copies the referenced assembly next to the plugin. The worker must use its own.
            System.IO.File.Copy(typeof(JdbcPlugins).Assembly.Location, Path.Combine(folder, "Barnabas.Connect.Jdbc.dll"));
            var (from, to) = (Path.Combine(folder, "from.db"), Path.Combine(folder, "to.db"));
            await QueryAsync(from, "create table words(word text); insert into words values('hello')");
            await QueryAsync(to, "create table words(word text)");
            await using var worker = await TestWorker.StartAsync(properties: new Dictionary<string, string> { ["plugin.path"] = folder });
            await worker.CreateAsync(
                "source",
                ("connector.class", "JdbcSource"),
                ("connection.url", "jdbc:text:" + from),
                ("mode", "bulk"),
                ("topic.prefix", "")
            );
            await worker.AwaitStateAsync("source", "RUNNING");
            await worker.CreateAsync(
                "sink",
                ("connector.class", "JdbcSink"),
                ("connection.url", to),
                ("dialect.name", "TextDatabaseDialect"),
                ("topics", "words")
            );
            await TestWorker.AwaitAsync("the sink has written the row", async () => await QueryAsync(to, "select word from words") is "HELLO!");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task A_dialect_registered_in_code_reaches_the_connector()
    {
        var connector = new PluginCatalog(() => JdbcPlugins.All).WithExtensions(Providers).FindConnector("JdbcSource")!.Create();
        var context = new ConnectorContext
        {
            Name = "c",
            RequestTaskReconfiguration = () => { },
            Fail = _ => { },
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        var configs = new Dictionary<string, string>
        {
            ["connection.url"] = "jdbc:tidb://db/shop",
            ["mode"] = "bulk",
            ["topic.prefix"] = "",
        };
        Assert.Equal("Maria", (await Assert.ThrowsAsync<NotSupportedException>(() => connector.StartAsync(context, configs, CancellationToken.None))).Message);
        await connector.StopAsync();
    }

    [Theory]
    [InlineData("JDBC:TiDB://db", "", "Maria")]
    [InlineData("jdbc:tidb:aurora://db", "", "Aurora")]
    [InlineData("jdbc:maria://db", "other", "Other")]
    [InlineData("jdbc:sqlite:file", "SqliteCipher", "SqliteCipher")]
    public void A_dialect_provider_is_selected_by_name_or_by_the_longest_URL_prefix(string url, string name, string selected) =>
        Assert.Equal(selected, Assert.Throws<NotSupportedException>(() => Create(url, name)).Message);

    [Fact]
    public void A_built_in_dialect_wins_a_tie() => Assert.IsType<SqliteDialect>(Create("jdbc:sqlite:file", ""));

    [Theory]
    [InlineData("jdbc:maria://db?password=hunter2", "", "several dialects match (Maria, Other)")]
    [InlineData("jdbc:oracle:thin:scott/hunter2@db", "", "jdbc:oracle:")]
    [InlineData("jdbc:odd;password=hunter2;host=db:1", "", "SqliteDatabaseDialect, MySqlDatabaseDialect, MariaDbDatabaseDialect, Maria")]
    [InlineData("jdbc:tidb://db?password=hunter2", "Oracle", "Oracle for configuration dialect.name")]
    public void A_selection_error_names_the_cause_without_the_password(string url, string name, string expected)
    {
        var message = Assert.Throws<ConfigException>(() => Create(url, name)).ToString();
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    private static IDatabaseDialect Create(string url, string name) =>
        DialectCatalog.Create(new JdbcSinkConfig(new Dictionary<string, string> { ["connection.url"] = url, ["dialect.name"] = name }).Values, Providers);

    private static async Task<object?> QueryAsync(string file, string sql)
    {
        await using var connection = new SqliteConnection($"Data Source={file};Pooling=false");
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    /// <summary>Shows that it was selected by throwing its name.</summary>
    private sealed class Provider(string name, params string[] prefixes) : IDatabaseDialectProvider
    {
        public string Name => name;

        public IReadOnlyList<string> UrlPrefixes => prefixes;

        public IDatabaseDialect Create(DialectSettings settings) => throw new NotSupportedException(name);
    }
}
