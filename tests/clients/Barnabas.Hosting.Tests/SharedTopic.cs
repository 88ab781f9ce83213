using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Testing;

namespace Barnabas.Hosting.Tests;

/// <summary>A simulated broker with the topic <c>jobs</c>, and a share group that reads it from the start.</summary>
internal static class SharedTopic
{
    private static readonly SimulationOptions Cluster = new()
    {
        HasFaults = false,
        Nodes = 1,
        Topics = new Dictionary<string, int> { ["jobs"] = 1 },
        Properties = new Dictionary<string, string> { ["offsets.topic.num.partitions"] = "1", ["share.coordinator.state.topic.num.partitions"] = "1" },
    };

    public static Task RunAsync(Func<Simulation, ConsumerOptions, Task> scenario) => Simulation.RunAsync(1, Cluster, async simulation =>
        {
            await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [simulation.BootstrapServers] }, simulation.Environment);
            var changes = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
            {
                [new(ConfigResourceType.Group, "workers")] = [new("share.auto.offset.reset", AlterConfigOperation.Set, "earliest")],
            };
            (await admin.IncrementalAlterConfigsAsync(changes)).ThrowIfAnyFailed();
            await scenario(simulation, new() { BootstrapServers = [simulation.BootstrapServers], GroupId = "workers" });
        });
}
