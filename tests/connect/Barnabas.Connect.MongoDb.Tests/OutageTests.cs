using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Sink;
using Barnabas.Connect.MongoDb.Source;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

public sealed class OutageTests(MongoServer server)
{
    [Theory]
    [InlineData("", "failCommands: ['insert'], closeConnection: true")]
    [InlineData("", NotReplicated)]
    [InlineData("timeseries.timefield=at|timeseries.metafield=m|timeseries.timefield.auto.convert=true", NotReplicated)]
    public async Task A_sink_outage_is_reported_and_no_record_is_lost_or_duplicated_or_dead_lettered(string settings, string failure)
    {
        var database = await server.NewDatabaseAsync();
        await using var connect = await server.StartSinkAsync(database, DeadLetters, settings);
        await server.WhileFailingAsync(database, failure, async () =>
        {
            await connect.ProduceAsync("t", Enumerable.Range(0, 20).Select(number => $"{{n: {number}, at: 1713763500000, m: {{z: 1, a: 2}}}}"));
            await connect.WaitForOutageAsync("Failed to write to MongoDB");
        });
        await connect.WaitForCommitAsync(20);
        Assert.Equal(Enumerable.Range(0, 20), (await database.ReadAsync()).Select(document => document["n"].AsInt32).Order());
        Assert.DoesNotContain("Skipped", connect.Log);
    }

    [Fact]
    public async Task A_stop_during_an_outage_commits_exactly_the_stored_records()
    {
        var database = await server.NewDatabaseAsync();
        var (task, partition) = (new MongoSinkTask(), new TopicPartition("t", 0));
        var context = new SinkTaskContext
        {
            ConnectorName = "test",
            TaskNumber = 0,
            Errants = null,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        var uri = $"connection.uri={server.Uri}&appName={database.Name}&serverSelectionTimeoutMS=60000";
        await task.StartAsync(context, server.SinkConfig(database, uri), default);
        await task.PutAsync([At(0)], default);
        await task.PutAsync([], default);
        await server.WhileFailingAsync(database, "failCommands: ['insert'], blockConnection: true, blockTimeMS: 1000, closeConnection: true", async () =>
        {
            await task.PutAsync([At(1)], default);
            var stop = await Record.ExceptionAsync(() => task.PutAsync([At(2)], new CancellationToken(canceled: true)));
            Assert.True(stop is OperationCanceledException or Errors.RetriableException, $"{stop}");
            Assert.True(task.CanPreCommitAfterFailure);
            Assert.Equal(1, (await task.PreCommitAsync(new Dictionary<TopicPartition, long> { [partition] = 2 }, default))[partition]);
            await task.StopAsync();
        });

        static SinkRecord At(long offset) =>
            new()
            {
                Topic = "t",
                OriginalTopic = "t",
                OriginalPartition = 0,
                Offset = offset,
                Value = "{}",
            };
    }

    [Fact]
    public async Task A_slow_operation_on_a_healthy_primary_is_not_cancelled()
    {
        var database = await server.NewDatabaseAsync();
        using var connection = new MongoConnection(new SourceConfig(server.SourceConfig(database)).Connection, TimeProvider.System, NullLogger.Instance);
        var sleep = new BsonDocument
        {
            { "sleep", 1 },
            { "lock", "none" },
            { "secs", 8 },
        };
        var response = await new FailoverWatchdog(connection, TimeProvider.System, usesReadPreference: false).RunAsync(
            token => connection.Client.GetDatabase("admin").RunCommandAsync<BsonDocument>(sleep, cancellationToken: token),
            default
        );
        Assert.Equal(1, response["ok"].ToInt32());
    }

    [Fact]
    public async Task A_source_outage_is_shown_and_loses_no_event()
    {
        var database = await server.NewDatabaseAsync();
        await using var connect = await server.StartSourceAsync(database, "publish.full.document.only=true|errors.tolerance=all");
        await server.WhileFailingAsync(database, "failCommands: ['aggregate', 'getMore'], closeConnection: true", async () =>
        {
            await connect.WaitForOutageAsync("Failed to read from MongoDB");
            await database.InsertAsync("{_id: 1}", "{_id: 2}");
        });
        Assert.Equal(["{\"_id\": 1}", "{\"_id\": 2}"], await connect.ReadValuesAsync($"{database.Name}.t", 2));
    }

    [Fact]
    public async Task A_resume_token_that_left_the_oplog_fails_the_task_with_instructions()
    {
        var database = await server.NewDatabaseAsync();
        await using var connect = await server.StartSourceAsync(database, "errors.tolerance=all");
        await server.WhileFailingAsync(database, "failCommands: ['getMore'], errorCode: 286", async () =>
            Assert.Contains("no longer in the oplog", await connect.FailureAsync())
        );
    }

    [Fact]
    public async Task A_resume_token_that_left_the_oplog_is_logged_as_an_error_if_the_loss_is_accepted()
    {
        var database = await server.NewDatabaseAsync();
        await using var connect = await server.StartSourceAsync(database, "publish.full.document.only=true|mongo.errors.tolerance=all");
        await server.WhileFailingAsync(database, "failCommands: ['getMore'], errorCode: 286", () =>
            connect.WaitUntilAsync("the loss is logged", () => connect.Log.Contains("Changes since the stored offset are lost", StringComparison.Ordinal))
        );
        Assert.Matches("(?i)error.*Failed to resume the change stream", connect.Log);

        // A change before the stream has reopened is lost too.
        await connect.CreateTopicAsync($"{database.Name}.t", 1);
        await connect.WaitUntilAsync("the stream continues", async () =>
        {
            await database.InsertAsync("{}");
            return (await connect.ReadAsync($"{database.Name}.t", 0)).Count > 0;
        });
    }

    [Theory]
    [InlineData("latest", false)]
    [InlineData("copy_existing", false)]
    [InlineData("latest", true)]
    public async Task The_start_position_is_committed_before_the_commit_interval_has_passed(string mode, bool startsDuringOutage)
    {
        var database = await server.NewDatabaseAsync();
        await using var connect = await StartWithoutPeriodicCommitsAsync(() => new MongoSourceConnector());
        if (startsDuringOutage)
        {
            await server.WhileFailingAsync(database, "failCommands: ['aggregate'], errorCode: 13", StartAsync);
            await connect.WaitUntilAsync("the start is committed", async () => await connect.OffsetAsync() is not null);
        }
        else
        {
            await StartAsync();
        }

        var offset = await connect.OffsetAsync();
        Assert.Contains("_data", (string?)offset?["_id"]);
        Assert.Equal(mode == "copy_existing", offset!.ContainsKey("copy"));

        async Task StartAsync()
        {
            await connect.ConfigureAsync(server.SourceConfig(database, $"startup.mode={mode}|heartbeat.interval.ms=100"));
            await connect.WaitForStateAsync(Tasks.RunState.Running);
        }
    }

    [Fact]
    public async Task An_interrupted_collection_copy_resumes_after_the_last_copied_document_and_is_not_repeated_once_finished()
    {
        var database = await server.NewDatabaseAsync();
        string[] ids = ["1", "2", "3", "4", "\"a\"", "\"b\"", "{\"x\": 1}", "{\"$oid\": \"636d399b732dbb998fa8d67e\"}"];
        await database.InsertAsync(Enumerable.Reverse(ids).Select(id => $"{{_id: {id}}}"));
        var topic = $"{database.Name}.t";
        const string Copy = "copy.existing=true|poll.max.batch.size=2|publish.full.document.only=true";
        await using var connect = await Testing.ConnectorHarness.StartAsync(() => new MongoSourceConnector());

        // Each attempt reads one batch and then fails, so the copy advances only by resuming.
        await server.WhileFailingAsync(database, "failCommands: ['getMore'], errorCode: 43", async () =>
        {
            await connect.ConfigureAsync(server.SourceConfig(database, Copy));
            await connect.ReadAsync(topic, 1);
            await connect.StopAsync();
        });
        await connect.ResumeAsync();
        await connect.ReadAsync(topic, ids.Length);
        await connect.RestartAsync();
        await database.InsertAsync("{_id: 0}");
        Assert.Equal(ids.Append("0").Select(id => $"{{\"_id\": {id}}}"), await connect.ReadValuesAsync(topic, ids.Length + 1));
    }
}
