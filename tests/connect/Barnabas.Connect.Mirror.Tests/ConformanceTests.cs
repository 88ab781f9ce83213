using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.Mirror.Source;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.Mirror.Tests;

public sealed class ConformanceTests
{
    [Fact]
    public async Task The_source_connector_conforms()
    {
        await using var source = await TestFlow.StartBrokerAsync();
        await using var producer = new Producer<string?, string?>(new() { BootstrapServers = [source.BootstrapServers] }, Serializers.Utf8, Serializers.Utf8);
        await producer.ProduceAsync(new("t", null, "first"));

        await ConnectorConformance.CheckSourceAsync(
            () => new MirrorSourceConnector(),
            new()
            {
                Config = new Dictionary<string, string>
                {
                    ["source.cluster.alias"] = "a",
                    ["target.cluster.alias"] = "b",
                    ["source.cluster.bootstrap.servers"] = source.BootstrapServers,
                    ["consumer.poll.timeout.ms"] = "50",
                },
                BootstrapConfig = target => new Dictionary<string, string> { ["target.cluster.bootstrap.servers"] = target },
                UnresponsiveConfig = endpoint => new Dictionary<string, string> { ["source.cluster.bootstrap.servers"] = endpoint.ToString() },
                ChecksOutage = true,
                Seeds = TestSeeds.Range(1),
                Topic = "a.t",
                Write = ids => Task.WhenAll(ids.Select(id => producer.ProduceAsync(new("t", null, id)))),
            }
        );
    }
}
