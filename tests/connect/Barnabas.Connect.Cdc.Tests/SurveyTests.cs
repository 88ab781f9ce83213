using Barnabas.Connect.Cdc.Capture;
using Barnabas.Connect.Cdc.Events;
using Barnabas.Connect.Records;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>A migration can commit between any two queries of a survey.</summary>
public sealed class SurveyTests(Servers servers)
{
    private const string Swap = "create table n (like t including all); insert into n values (1); drop table t; alter table n rename to t";

    [Fact]
    public async Task A_table_that_is_replaced_before_any_query_of_a_survey_is_copied_once()
    {
        var token = TestContext.Current.CancellationToken;
        var source = await servers.CreateAsync("postgres", "create table t (id int primary key)");
        var config = new Config.CdcConfig(source.Server.Kind, source.Config());
        var status = new CaptureStatus(TimeProvider.System, NullLogger.Instance);
        await using var database = config.Kind.Create(config, status);
        await database.OpenAsync(isNew: true, token);
        await database.Log.InitializeAsync(beginsSnapshot: false, token);
        var (keys, coverage) = (new RecordKeys(config, status, null), new TableCoverage(config.FiltersHash, database.PartsVersion, null));
        var writer = new EventWriter(config, null, ConnectHeaders.Empty, TimeProvider.System) { Keys = keys };
        var tables = new CapturedTables(config, database, status, coverage, new(config, status, null), null)
        {
            ReportIfUnordered = _ => { },
            OnReported = _ => { },
        };
        await tables.AdoptAsync(token);

        var address =
            $"Host=localhost;Port={source.Server.Port};Database={source.Name};Username={source.Name};Password={DatabaseServer.Password};Pooling=false";
        await using var application = NpgsqlDataSource.Create(address);
        await using var swap = application.CreateCommand(Swap);
        var queriesBeforeSwap = -1;
        await using var sql = new SqlSession(await application.OpenConnectionAsync(token), (command, _) =>
        {
            ((NpgsqlCommand)command).AllResultTypesAreUnknown = true;
            if (queriesBeforeSwap-- == 0)
                swap.ExecuteNonQuery();
        });
        Assert.Equal(0, await SurveyAsync());

        // Each query lowers the counter, so it has counted those of a survey without changes.
        var copies = new int[-1 - queriesBeforeSwap];
        for (var position = 0; position < copies.Length; position++)
        {
            queriesBeforeSwap = position;
            copies[position] = await SurveyAsync() + await SurveyAsync() + await SurveyAsync();
        }

        Assert.NotEmpty(copies);
        Assert.Equal(Enumerable.Repeat(1, copies.Length), copies);

        async Task<int> SurveyAsync()
        {
            await database.LogNewTablesAsync(sql, token);
            var due = await tables.ApplyAsync(await tables.SurveyAsync(sql, token), writer, token);
            foreach (var copy in due)
            {
                coverage.Add(copy.Parts);
                tables.OnCopied(copy.Name, hasAllRows: true);
            }
            return due.Count;
        }
    }

    [Fact]
    public async Task The_survey_that_finds_the_first_table_ends_the_warning_about_the_filters()
    {
        var token = TestContext.Current.CancellationToken;
        var source = await servers.CreateAsync("postgres", "create table t (id int primary key)");
        var config = new Config.CdcConfig(source.Server.Kind, source.Config());
        string? warnings = null;
        await using var database = config.Kind.Create(config, new(TimeProvider.System, NullLogger.Instance) { Warns = text => warnings = text });
        await database.OpenAsync(isNew: true, token);
        await source.QueryAsync("drop table t");
        await database.Log.InitializeAsync(beginsSnapshot: false, token);
        Assert.StartsWith("No table matches the filters", warnings, StringComparison.Ordinal);

        // The table appears between the two steps of the monitor.
        await database.LogNewTablesAsync(database.Sql, token);
        await source.QueryAsync("create table t (id int primary key)");
        var changes = await database.Log.FindChangesAsync(database.Sql, token);

        Assert.Single(changes!.Parts);
        Assert.Null(warnings);
    }
}
