using Barnabas.Connect.Errors;
using Barnabas.Connect.MongoDb.Sink;
using Barnabas.Connect.MongoDb.Source;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>A sink whose target collection a source may copy to the sink's input.</summary>
public sealed class CaptureLoopTests(MongoServer server)
{
    private IReadOnlyList<CapturingConnector> _sources = [];

    [Theory]
    [InlineData("collection=t", true)]
    [InlineData("collection=", true)]
    [InlineData("database=|collection=", true)]
    [InlineData("pipeline=[{$project: {ns: 1, fullDocument: 1}}]", true)]
    [InlineData("collection=other", false)]
    [InlineData("database=other", false)]
    [InlineData("topic.prefix=other", false)]
    [InlineData("pipeline=[{$match: {'fullDocument.done': false}}]", false)]
    [InlineData("pipeline=[{$set: {'ns.coll': 'other'}}]", false)]
    public async Task A_write_is_rejected_only_if_a_source_copies_it_to_the_input(string settings, bool isLoop)
    {
        var database = await server.NewDatabaseAsync();
        var error = await WriteAsync(database, CaptureOf(database, settings));
        Assert.Equal(
            isLoop,
            error?.Message.StartsWith($"Refused to write to the collection {database.Name}.t: the connector source", StringComparison.Ordinal) ?? false
        );
        Assert.Equal(isLoop ? 1 : 2, (await database.ReadAsync()).Count);
    }

    [Fact]
    public async Task Another_address_of_the_same_deployment_does_not_hide_the_loop()
    {
        var database = await server.NewDatabaseAsync();
        Assert.NotNull(await WriteAsync(database, CaptureOf(database, $"connection.uri=mongodb://localhost:{server.Port}/?directConnection=true")));
    }

    [Fact]
    public async Task A_source_of_another_or_an_unreachable_deployment_does_not_stop_the_sink()
    {
        var (first, second) = (await server.NewDatabaseAsync(), await server.NewDatabaseAsync());
        Assert.Null(await WriteAsync(first, CaptureOf(first, "collection=t") with { IdentifyDatabaseAsync = _ => Task.FromResult<string?>("other") }));
        Assert.Null(await WriteAsync(second, CaptureOf(second, "collection=t") with { IdentifyDatabaseAsync = _ => throw new TimeoutException() }));
    }

    private TableCapture CaptureOf(IMongoDatabase database, string settings) => new MongoSourceConnector().CaptureOf([server.SourceConfig(database, settings)]);

    // Writes one document before the source is created, and one after.
    private async Task<ConnectException?> WriteAsync(IMongoDatabase database, TableCapture source)
    {
        var (task, topic, token) = (new MongoSinkTask(), $"{database.Name}.t", TestContext.Current.CancellationToken);
        var context = new SinkTaskContext
        {
            ConnectorName = "sink",
            TaskNumber = 0,
            Errants = null,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
            IsInput = name => name == topic,
            CapturingConnectors = () => _sources,
        };
        var record = new SinkRecord
        {
            Topic = topic,
            OriginalTopic = topic,
            OriginalPartition = 0,
            Offset = 0,
            Value = "{v: 1}",
        };
        _sources = [];
        await task.StartAsync(context, server.SinkConfig(database, $"topics={topic}|collection=t"), token);
        try
        {
            await task.PutAsync([record], token);
            _sources = [new CapturingConnector("source", source)];
            await task.PutAsync([record with { Offset = 1 }], token);
            await task.PutAsync([], token);
            return null;
        }
        catch (ConnectException error)
        {
            return error;
        }
        finally
        {
            await task.StopAsync();
        }
    }
}
