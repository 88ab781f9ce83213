using System.Diagnostics;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Protocol;

namespace Barnabas.Bench.Rows;

/// <summary>Measures how running nodes copy many partitions of small batches, after a reassignment adds a third replica to each.</summary>
internal sealed class NewReplicaRow : IRow
{
    private static readonly Input Small = new(Partitions: 15, Records: 100_000);
    private static readonly Input Large = new(Partitions: 150, Records: 1_000_000);

    public string Name => "cluster/new-replica";

    public IReadOnlyList<Figure> Figures { get; } =
    [
        new(Small.Time, "s", Goal.Max(1)),
        new(Small.Cpu, "s/million records", Goal.Max(0.5)),
        new(Large.Time, "s", Goal.Max(1)),
        new(Large.Cpu, "s/million records", Goal.Max(0.5)),
    ];

    public bool NeedsOwnBroker => true;

    public async Task RunAsync(RowContext context)
    {
        await using var cluster = await context.StartClusterAsync();
        _ = await CopyAsync(context, cluster, Small);
        foreach (var input in (Input[])[Small, Large])
        {
            var (seconds, cpu) = await CopyAsync(context, cluster, input);
            context.Report(input.Time, seconds);
            context.Report(input.Cpu, cpu);
        }
    }

    private static async Task<(double Seconds, double Cpu)> CopyAsync(RowContext context, BrokerCluster cluster, Input input)
    {
        var (records, cancellation) = (context.Options.Scale(input.Records, atLeast: input.Records / 5), context.Cancellation);
        var topic = await Topics.CreateAsync(cluster, input.Partitions, replicationFactor: 2, cancellation);
        string[] smallBatches = ["--record-size", "100", "--key-size", "8", "--batch-bytes", "1024"];
        await new Kbench(context.Options, cluster.Bootstrap).ProduceAsync(topic, records, cancellation, smallBatches);
        await using var admin = Topics.Admin(cluster);
        var described = (await admin.DescribeTopicsAsync([topic], cancellationToken: cancellation))[topic].Value;
        var replicas = described.Partitions.ToDictionary(
            partition => new TopicPartition(topic, partition.Partition),
            IReadOnlyList<int>? (partition) => [.. partition.Replicas.Select(node => node.Id).Union(Enumerable.Range(1, BrokerCluster.Size))]
        );

        var (cpu, begin) = (cluster.CpuSeconds, Stopwatch.GetTimestamp());
        var outcomes = await admin.AlterPartitionReassignmentsAsync(replicas, cancellationToken: cancellation);
        if (outcomes.Values.Select(outcome => outcome.Error).FirstOrDefault(error => error is not null) is { } failure)
            throw failure;
        await cluster.AwaitInSyncAsync([topic], cancellation);
        var result = (Stopwatch.GetElapsedTime(begin).TotalSeconds, (cluster.CpuSeconds - cpu) / (records / 1e6));

        await Topics.VerifyAsync(cluster, topic, input.Partitions, records, cancellation);
        if (cluster.DataFolders.Select(folder => BytesOf(folder, topic)).Distinct().Count() != 1)
            throw new BenchException($"all nodes are in the ISR of {topic}, but their logs differ in size");
        return result;
    }

    private static long BytesOf(string dataFolder, string topic) =>
        Directory
            .EnumerateDirectories(dataFolder, topic + "-*")
            .SelectMany(folder => Directory.EnumerateFiles(folder, "*.log"))
            .Sum(file => new FileInfo(file).Length);

    private sealed record Input(int Partitions, int Records)
    {
        public string Time => $"in sync, {Partitions} partitions";

        public string Cpu => $"CPU of all nodes, {Partitions} partitions";
    }
}
