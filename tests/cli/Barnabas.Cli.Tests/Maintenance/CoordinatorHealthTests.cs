using Barnabas.Cli.Tests.Support;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Maintenance;

public sealed class CoordinatorHealthTests
{
    [Fact]
    public async Task Health_names_the_partition_whose_coordinator_failed_to_load()
    {
        var token = TestContext.Current.CancellationToken;
        var properties = new Dictionary<string, string> { ["offsets.topic.num.partitions"] = "3" };
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = properties });
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] }))
            await admin.DescribeClassicGroupsAsync(["creates-the-topic"], cancellationToken: token);
        Assert.DoesNotContain("not loaded", await HealthAsync(), StringComparison.Ordinal);

        // The key of an offset commit without its fields.
        await using (var producer = new Producer<byte[], byte[]>(new() { BootstrapServers = [broker.BootstrapServers], ClientId = "__admin_client" }))
            await producer.ProduceAsync(new("__consumer_offsets", [0, 1], [0]) { Partition = 1 }, token);
        await broker.RestartAsync();

        Assert.Contains("coordinator is not loaded: __consumer_offsets-1.", await HealthAsync(), StringComparison.Ordinal);

        async Task<string> HealthAsync() => (await VerbRun.RunAsync("cluster", "health", "--bootstrap-server", broker.BootstrapServers)).Out;
    }
}
