using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Monitoring;

/// <summary>Operations on a <see cref="MonitoredCluster"/> that tiers to a directory of each node's disk.</summary>
internal static class TieredMonitoring
{
    internal const string Topic = "history";
    internal const string MetadataTopic = "__remote_log_metadata";

    internal static MonitoredCluster Start(int nodes = 1, int metadataReplicas = 1, params string[] properties) =>
        new(
            nodes,
            [
                "barnabas.tiered.storage=/remote",
                "rlmm.config.remote.log.metadata.topic.num.partitions=1",
                $"rlmm.config.remote.log.metadata.topic.replication.factor={metadataReplicas}",
                .. properties,
            ]
        );

    internal static void CreateTiered(this MonitoredCluster cluster, int[] replicas, int partitions = 1, params string[] configs) =>
        cluster.Scenario.Create(Topic, replicas, partitions, ["remote.storage.enable=true", "internal.segment.bytes=1024", .. configs]);

    /// <summary>Writes records that each fill a segment. The last one stays in the active segment.</summary>
    internal static void FillSegments(this MonitoredCluster cluster, int count, int partition = 0) => cluster.Scenario.Produce(Topic, count, 800, partition);

    internal static void BreakStore(this MonitoredCluster cluster) => cluster[1].Disk.FailsAt = path => path.StartsWith("/remote", StringComparison.Ordinal);

    /// <summary>Starts a consumer that retries the oldest records until it receives them.</summary>
    internal static Task StartReading(this MonitoredCluster cluster) =>
        cluster.Scenario.Start(async environment =>
        {
            var options = new ConsumerOptions { BootstrapServers = cluster.Scenario.Cluster.BootstrapServers, AutoOffsetReset = OffsetReset.Earliest };
            await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);
            consumer.Assign([new TopicPartition(Topic, 0)]);
            for (var hasRecords = false; !hasRecords; )
            {
                try
                {
                    hasRecords = (await consumer.PollAsync(TimeSpan.FromSeconds(30))).Any();
                }
                catch (KafkaException)
                {
                    // The tests assert the broker's errors.
                }
            }
        });

    /// <summary>Returns the codes of the warnings and critical findings of <c>cluster health</c>.</summary>
    internal static List<string> FindProblems(this MonitoredCluster cluster)
    {
        var (scenario, codes) = (cluster.Scenario, new List<string>());
        var time = scenario.World.NewProcess("health").Time;
        scenario.Await(
            scenario.StartAdmin(async admin =>
            {
                var state = await new SnapshotReader(admin, time, TimeSpan.FromSeconds(10)).ReadAsync(CancellationToken.None);
                codes.AddRange(HealthChecks.FindProblems(state).Select(finding => finding.Code));
            })
        );
        return codes;
    }
}
