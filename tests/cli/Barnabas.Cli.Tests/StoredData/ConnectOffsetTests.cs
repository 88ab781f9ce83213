using System.Text.Json;
using Barnabas.Connect;
using Barnabas.Connect.Worker;
using Microsoft.Data.Sqlite;

namespace Barnabas.Cli.Tests.StoredData;

/// <summary>Resumes connectors from the offsets of every format. The offsets name files by relative paths, so the tests change the current directory.</summary>
[Collection(Alone.Name)]
public sealed class ConnectOffsetTests : IDisposable
{
    private static readonly string[] s_providers =
    [
        "config.providers=file",
        "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider",
    ];

    private static readonly string[] s_lines = [string.Concat(Enumerable.Repeat("one", 400)), "two", "three", "four"];

    private readonly string _directory = Environment.CurrentDirectory;

    public static TheoryData<string> DataSets => [.. StoredDataSet.Names("connect")];

    public void Dispose() => Environment.CurrentDirectory = _directory;

    [Theory, MemberData(nameof(DataSets))]
    public async Task Standalone_and_distributed_workers_resume_each_connector_after_its_last_record(string name)
    {
        using var data = new StoredDataSet(name);
        Environment.CurrentDirectory = data.Root;
        await using var broker = await StoredBroker.StartAsync(data);
        await File.AppendAllTextAsync("lines.txt", "four\n");
        await File.AppendAllTextAsync("secret.txt", "four\n");
        await using (var database = new SqliteConnection("Data Source=shop.db;Pooling=false"))
        {
            await database.OpenAsync();
            await using var insert = new SqliteCommand("insert into items values (4, 'four')", database);
            await insert.ExecuteNonQueryAsync();
        }

        await using var standalone = await StoredWorker.StartAsync(
            broker,
            WorkerConfig.Standalone,
            [.. s_providers, "offset.storage.file.filename=connect.offsets"]
        );
        using var connectors = JsonDocument.Parse(await File.ReadAllTextAsync("standalone-connectors.json"));
        foreach (var connector in connectors.RootElement.EnumerateObject())
            await standalone.CreateAsync(connector.Name, connector.Value.EnumerateObject().ToDictionary(pair => pair.Name, pair => pair.Value.ToString()));

        // This worker reads its connectors from the stored topics.
        string[] topics = ["offset.storage.topic=offset", "config.storage.topic=config", "status.storage.topic=status"];
        await using var distributed = await StoredWorker.StartAsync(broker, WorkerConfig.Distributed, [.. s_providers, .. topics, "group.id=connect"]);
        await AssertResumedAsync(broker, standalone, "standalone");
        await AssertResumedAsync(broker, distributed, "distributed");
        if (connectors.RootElement.TryGetProperty("standalone-lossy", out _))
        {
            await AssertLossesContinueAsync(standalone, "standalone-lossy");
            await AssertLossesContinueAsync(distributed, "distributed-lossy");
        }
    }

    private static async Task AssertLossesContinueAsync(ConnectNode worker, string connector)
    {
        await worker.AwaitOffsetAsync(connector, "kafka_offset", 4);
        Assert.Equal(4, worker.Herder.StatusOf(connector).Connector.Lost?.Count);
    }

    private static async Task AssertResumedAsync(StoredBroker broker, ConnectNode worker, string mode)
    {
        Assert.Equal(s_lines, await broker.ReadThroughAsync($"{mode}-lines", "four"));
        Assert.Equal(s_lines, await broker.ReadThroughAsync($"{mode}-secret", "four"));
        List<string?> rows = [.. ((string[])["one", "two", "three", "four"]).Select((name, index) => $$"""{"id":{{index + 1}},"name":"{{name}}"}""")];
        Assert.Equal(rows, await broker.ReadThroughAsync($"{mode}-items", rows[^1]!));
        await worker.AwaitOffsetAsync("lines", "position", 1216);
        await worker.AwaitOffsetAsync("secret", "position", 1216);
        await worker.AwaitOffsetAsync("items", "incrementing", 4);
        await worker.AwaitOffsetAsync($"{mode}-sink", "kafka_offset", 4);
        Assert.Equal(s_lines, await File.ReadAllLinesAsync($"{mode}-sink.txt"));
    }
}
