using Barnabas.Client.Admin;
using Barnabas.Operations.Tests.Support;
using Barnabas.Protocol;

namespace Barnabas.Operations.Tests.Soak;

/// <summary>Performs random operations on a healthy cluster. At most one node is affected at a time, so no acknowledged record may be lost.</summary>
internal sealed class SoakOperator(Cluster cluster, EventStream events, string[] topics, Random random)
{
    private const int MaxDowntimeMs = 8000;

    private static readonly (string Key, string[] Values)[] TopicSettings =
    [
        ("compression.type", ["producer", "lz4", "zstd"]),
        ("segment.ms", ["500", "2000"]),
        ("segment.index.bytes", ["120", "10485760"]),
        ("index.interval.bytes", ["0", "4096"]),
        ("file.delete.delay.ms", ["0", "1000"]),
    ];

    public async Task ActAsync(Action<string> log)
    {
        var node = Pick(cluster.Brokers);
        var partition = new TopicPartition(Pick(topics), random.Next(2));
        var downtime = TimeSpan.FromMilliseconds(random.Next(MaxDowntimeMs));
        (string Name, Func<Task> Run)[] operations =
        [
            ($"kill node {node.Id} for {downtime}", () => RestartAsync(node, node.KillAsync, downtime)),
            ($"restart node {node.Id}", () => RestartAsync(node, node.StopAsync, TimeSpan.Zero)),
            ($"pause node {node.Id} for {downtime}", () => PauseAsync(node, downtime)),
            ($"replace the second disk of node {node.Id}", () => ReplaceDiskAsync(node)),
            ($"reassign {partition}", () => ReassignAsync(partition)),
            ($"move {partition} to another log directory", () => MoveAsync(partition)),
            ($"delete records of partition {partition.Partition}", () => events.DeleteRecordsAsync(partition.Partition)),
            ($"change a setting of {partition.Topic}", () => ChangeSettingAsync(partition.Topic)),
        ];
        var (name, run) = Pick(operations);
        log($"{DateTime.UtcNow:HH:mm:ss.fff} {name}");
        await run();
    }

    public async Task WhileANodeIsDownAsync(Func<Task> action)
    {
        var node = Pick(cluster.Brokers);
        await node.StopAsync();
        await action();
        await node.StartAsync();
        await cluster.WaitUntilHealthyAsync();
    }

    private static async Task RestartAsync(ClusterNode node, Func<Task> stop, TimeSpan downtime)
    {
        await stop();
        // The duration of the fault.
        await Task.Delay(downtime, TestContext.Current.CancellationToken);
        await node.StartAsync();
    }

    private static async Task PauseAsync(ClusterNode node, TimeSpan downtime)
    {
        await node.SignalAsync("STOP");
        // The duration of the fault.
        await Task.Delay(downtime, TestContext.Current.CancellationToken);
        await node.SignalAsync("CONT");
    }

    private async Task ReplaceDiskAsync(ClusterNode node)
    {
        await node.KillAsync();
        await events.WaitForProgressAsync();
        ClusterNode.Wipe(node.LogDirs[1]);
        await Manual.RunAsync(cluster, "format-new-disk", node);
        await node.StartAsync();
    }

    private Task ReassignAsync(TopicPartition partition)
    {
        int[] ids = [.. cluster.Brokers.Select(node => node.Id)];
        random.Shuffle(ids);
        return cluster.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [partition] = ids[..random.Next(3, ids.Length + 1)] });
    }

    private async Task MoveAsync(TopicPartition partition)
    {
        var node = cluster[Pick((await cluster.DescribeAsync(partition.Topic))[partition.Partition].Replicas).Id];
        var other = node.LogDirs.First(directory => !Directory.Exists(Path.Combine(directory, $"{partition}")));
        var target = new Dictionary<TopicPartition, string> { [partition] = other };
        await Eventually.NoProblemAsync(async () => (await cluster.Admin.AlterReplicaLogDirsAsync(node.Id, target))[partition].Error?.Message);
    }

    private Task ChangeSettingAsync(string topic)
    {
        var (key, values) = Pick(TopicSettings);
        var change = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
        {
            [new(ConfigResourceType.Topic, topic)] = [new(key, AlterConfigOperation.Set, Pick(values))],
        };
        return Eventually.NoProblemAsync(async () => (await cluster.Admin.IncrementalAlterConfigsAsync(change)).Values.Single().Error?.Message);
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];
}
