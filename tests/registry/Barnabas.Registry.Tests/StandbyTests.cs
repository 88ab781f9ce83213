using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Operations.Mirroring;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using static Barnabas.Registry.Tests.RegistryApi;

namespace Barnabas.Registry.Tests;

/// <summary>Registries on copies of the schemas topic. The copies are topics of one cluster.</summary>
public sealed class StandbyTests
{
    private const string Copy = "A._schemas";

    [Fact]
    public async Task A_copy_without_a_running_mirror_needs_a_promotion_and_then_avoids_the_ids_of_its_source()
    {
        await using var broker = await TestBroker.StartAsync();
        await using var primary = await StartAsync(broker);
        await using var standby = await StartAsync(broker, $"kafkastore.topic={Copy}");
        await primary.RegisterAsync("s", "\"int\"");
        await CopyAsync(broker, "_schemas", Copy, 0);
        Assert.Equal(2, await primary.RegisterAsync("not-copied", "\"long\""));
        Assert.Equal(1, await primary.RegisterAsync(":.eu:not-copied", "\"long\""));
        var copied = await EndOffsetAsync(broker, Copy);

        Assert.Equal("50004", await standby.CallAsync("POST /subjects/t/versions", new { schema = "\"string\"" }));
        Assert.Equal(copied, await EndOffsetAsync(broker, Copy));
        await standby.JsonAsync("POST /promote");
        Assert.Equal(100_002, await standby.RegisterAsync("t", "\"string\""));
        Assert.Equal(100_003, await standby.RegisterAsync("u", "\"bytes\""));
        Assert.Equal(100_001, await standby.RegisterAsync(":.eu:t", "\"string\""));

        await CopyAsync(broker, Copy, "_schemas", copied);
        await primary.JsonAsync("POST /promote");
        Assert.Equal(200_004, await primary.RegisterAsync("after-failback", "\"float\""));
        Assert.Equal("\"long\"", await primary.CallAsync("GET /schemas/ids/2/schema"));
    }

    [Fact]
    public async Task A_standby_writes_nothing_until_it_is_promoted()
    {
        await using var broker = await TestBroker.StartAsync();
        await using var primary = await StartAsync(broker);
        await using var standby = await StartAsync(broker, $"kafkastore.topic={Copy}");
        Assert.Equal(1, await primary.RegisterAsync("s", "\"int\""));
        var position = await CopyAsync(broker, "_schemas", Copy, 0);
        var copied = await EndOffsetAsync(broker, Copy);

        var rejected = await Task.WhenAll([
            standby.CallAsync("PUT /config", new { compatibility = "NONE" }),
            standby.CallAsync("DELETE /subjects/s"),
            .. Enumerable.Range(0, 100).Select(number => standby.CallAsync($"POST /subjects/t{number}/versions", new { schema = "\"long\"" })),
        ]);
        Assert.Equal(["50004"], rejected.Distinct());
        Assert.Equal(1, await standby.RegisterAsync("s", "\"int\""));
        Assert.Equal(copied, await EndOffsetAsync(broker, Copy));
        await standby.ExpectAsync(
            """
            POST /promote => {"promoted":true}
            POST /promote => {"promoted":false}
            """
        );
        Assert.Equal(100_002, await standby.RegisterAsync("t", "\"long\""));

        await primary.RegisterAsync("u", "\"bytes\"");
        await CopyAsync(broker, "_schemas", Copy, position);
        Assert.Equal("50004", await standby.CallAsync("DELETE /subjects/t"));
    }

    [Fact]
    public async Task Only_a_running_mirror_prevents_writes_to_the_topic_of_another_kind_of_registry()
    {
        await using var broker = await SchemasTopic.StartBrokerAsync([
            new("""{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}""", """{"id":1,"schema":"\"int\""}"""),
        ]);
        await ProduceAsync(broker, "mm2-status.stopped.internal", ("status-topic-_schemas:connector-MirrorSourceConnector", "{}"));
        await ReportAsync(copying: 1);
        await using var api = await StartAsync(broker);
        Assert.Equal("50004", await api.CallAsync("DELETE /subjects/s"));

        await ReportAsync(copying: 0);
        await using var client = new AddressClient(new ClientOptions { BootstrapServers = [broker.BootstrapServers] }, ClientEnvironment.ForProgram());
        await JoinAsync(client, broker, "A-mm2");
        await ProduceAsync(broker, "mm2-status.A.internal", ("status-topic-_schemas:connector-MirrorSourceConnector", "{}"));
        Assert.Equal("50004", await api.CallAsync("DELETE /subjects/s"));

        await ProduceAsync(broker, "mm2-status.A.internal", ("status-topic-_schemas:connector-MirrorSourceConnector", null));
        Assert.Equal(2, await api.RegisterAsync("t", "\"long\""));

        async Task ReportAsync(int copying)
        {
            var report = new FlowReport(0, 0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), [new("_schemas", "_schemas", copying, 0, 0, 1 - copying, 0, "")]);
            await using var producer = new Producer<byte[]?, byte[]?>(new ProducerOptions { BootstrapServers = [broker.BootstrapServers] });
            await producer.ProduceAsync(new("mm2-offset-index.a.internal", report.Key(), report.Value()));
        }
    }

    private static async Task JoinAsync(AddressClient client, TestBroker broker, string group)
    {
        var connection = await client.ConnectAsync("localhost", int.Parse(broker.BootstrapServers.Split(':')[1]), default, default);
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] });

        // The lookup creates the offsets topic.
        await admin.DescribeClassicGroupsAsync([group]);
        var join = new JoinGroupRequest
        {
            GroupId = group,
            ProtocolType = "connect",
            SessionTimeoutMs = 300_000,
            RebalanceTimeoutMs = 300_000,
        };
        join.Protocols.Add(new() { Name = "default" });
        Assert.Equal(ErrorCode.None, (await connection.SendAsync(join, 3, default)).ErrorCode);
    }

    private static async Task ProduceAsync(TestBroker broker, string topic, params (string Key, string? Value)[] records)
    {
        await using var producer = new Producer<string?, string?>(new ProducerOptions { BootstrapServers = [broker.BootstrapServers] });
        foreach (var (key, value) in records)
            await producer.ProduceAsync(new ProducerRecord<string?, string?>(topic, key, value));
    }

    private static async Task<long> EndOffsetAsync(TestBroker broker, string topic)
    {
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] });
        var ends = await admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [new(topic, 0)] = OffsetSpec.Latest });
        return ends.Single().Value.Value.Offset;
    }

    // Returns the end offset of the source.
    private static async Task<long> CopyAsync(TestBroker broker, string source, string target, long start)
    {
        var (partition, options) = (
            new TopicPartition(source, 0),
            new ConsumerOptions { BootstrapServers = [broker.BootstrapServers], IsolationLevel = IsolationLevel.ReadUncommitted }
        );
        await using var consumer = new Consumer<string?, string?>(options, Deserializers.Utf8, Deserializers.Utf8, ClientEnvironment.ForProgram());
        await using var producer = new Producer<string?, string?>(new ProducerOptions { BootstrapServers = [broker.BootstrapServers] });
        var end = await EndOffsetAsync(broker, source);
        consumer.Assign([partition]);
        consumer.Seek(partition, start);
        while (await consumer.PositionAsync(partition) < end)
        {
            foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(50)))
                await producer.ProduceAsync(new ProducerRecord<string?, string?>(target, record.Key, record.Value) { Headers = record.Headers });
        }
        return end;
    }
}
