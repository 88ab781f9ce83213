using Barnabas.Configuration;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Jdbc.Source;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tests.Support;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for the JDBC connectors on SQLite.</summary>
public sealed class SqliteTests
{
    [Fact]
    public async Task A_table_and_its_updates_are_copied_to_another_database_with_their_types()
    {
        await using var worker = await TestWorker.StartAsync();
        var (from, to) = (Path.Combine(worker.Folder, "from.db"), Path.Combine(worker.Folder, "to.db"));
        await ExecuteAsync(
            from,
            "create table stock(id integer primary key, name varchar(20), weight real, sold boolean, raw blob, day date, changed timestamp not null)"
        );
        await ExecuteAsync(
            from,
            "insert into stock values(1, 'Grüße', 1.5, true, x'00ff', '2024-05-04', '2024-05-04 12:00:00.500'), (2, null, null, null, null, null, "
                + "'2024-05-04 12:00:01')"
        );
        await worker.CreateAsync(
            "source",
            ("connector.class", "JdbcSource"),
            ("connection.url", "jdbc:sqlite:" + from),
            ("mode", "timestamp+incrementing"),
            ("incrementing.column.name", "id"),
            ("timestamp.column.name", "changed"),
            ("table.whitelist", "stock"),
            ("topic.prefix", "s_"),
            ("poll.interval.ms", "100")
        );
        await worker.CreateAsync(
            "sink",
            ("connector.class", "JdbcSink"),
            ("connection.url", "jdbc:sqlite:" + to),
            ("topics", "s_stock"),
            ("auto.create", "true"),
            ("insert.mode", "upsert"),
            ("pk.mode", "record_value"),
            ("pk.fields", "id")
        );
        const string row = "select id || '|' || name || '|' || weight || '|' || sold || '|' || hex(raw) || '|' || day || '|' || changed from ";
        await TestWorker.AwaitAsync("both rows have arrived", async () => await QueryAsync(to, "select count(*) from s_stock") is 2L);
        Assert.Equal("1|Grüße|1.5|1|00FF|2024-05-04|2024-05-04 12:00:00.500", await QueryAsync(to, row + "s_stock where id = 1"));
        Assert.Equal(1L, await QueryAsync(to, "select count(*) from s_stock where id = 2 and name is null and raw is null"));
        await ExecuteAsync(from, "update stock set name = 'changed', changed = strftime('%Y-%m-%d %H:%M:%f', 'now') where id = 2");
        await TestWorker.AwaitAsync("the change has arrived", async () => await QueryAsync(to, "select name from s_stock where id = 2") as string == "changed");
    }

    [Fact]
    public async Task A_source_without_a_matching_table_reports_the_available_tables()
    {
        var file = Path.GetTempFileName();
        try
        {
            await ExecuteAsync(file, "create table orders(id integer primary key); create view stock as select 1 as id");
            Assert.Equal("There is no table to read: none matches the configuration. Available tables: orders, stock.", await WaitsForAsync("order"));
            Assert.Equal("There is no table to read: schema.pattern or table.types excludes stock.", await WaitsForAsync("stock"));
            Assert.Null(await WaitsForAsync("orders"));
        }
        finally
        {
            System.IO.File.Delete(file);
        }

        async Task<string?> WaitsForAsync(string table)
        {
            string? reason = "nothing was said";
            var connector = new JdbcSourceConnector();
            var context = new ConnectorContext
            {
                Name = "c",
                RequestTaskReconfiguration = () => { },
                Fail = _ => { },
                Time = TimeProvider.System,
                Logger = NullLogger.Instance,
                WaitsFor = told => reason = told,
            };
            // The pragma is a JDBC URL parameter, not part of the file name.
            var configs = new Dictionary<string, string>
            {
                ["connection.url"] = $"jdbc:sqlite:{file}?journal_mode=WAL",
                ["mode"] = "bulk",
                ["topic.prefix"] = "",
                ["table.whitelist"] = table,
            };
            await connector.StartAsync(context, configs, TestContext.Current.CancellationToken);
            await connector.StopAsync();
            return reason;
        }
    }

    [Theory]
    [InlineData("UTC", "12:00")]
    [InlineData("UTC+2", "14:00")]
    [InlineData("GMT-03:00", "09:00")]
    [InlineData("+0530", "17:30")]
    [InlineData("Asia/Tokyo", "21:00")]
    public void A_time_zone_can_be_a_name_or_an_offset(string zone, string noon) =>
        Assert.Equal($"2024-05-04 {noon}:00.000", DialectIn(zone).Source.TimeOf(new DateTime(2024, 5, 4, 12, 0, 0, DateTimeKind.Utc)));

    [Theory]
    [InlineData("Europe")]
    [InlineData("UTC+20")]
    [InlineData("Berlin")]
    public void An_invalid_time_zone_is_rejected(string zone) =>
        Assert.Contains("Invalid time zone identifier", Assert.Throws<ConfigException>(() => DialectIn(zone)).Message, StringComparison.Ordinal);

    private static IDatabaseDialect DialectIn(string zone) =>
        DialectCatalog.Create(
            new JdbcSourceConfig(
                new Dictionary<string, string>
                {
                    ["connection.url"] = "jdbc:sqlite::memory:",
                    ["mode"] = "bulk",
                    ["topic.prefix"] = "",
                    ["db.timezone"] = zone,
                }
            ).Values
        );

    private static async Task ExecuteAsync(string file, string statement)
    {
        await using var connection = new SqliteConnection($"Data Source={file}");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = statement;
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
    }

    private static async Task<object?> QueryAsync(string file, string query)
    {
        await using var connection = new SqliteConnection($"Data Source={file}");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = query;
        try
        {
            return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
        }
        catch (SqliteException error) when (error.Message.Contains("no such table", StringComparison.Ordinal))
        {
            return null;
        }
    }
}
