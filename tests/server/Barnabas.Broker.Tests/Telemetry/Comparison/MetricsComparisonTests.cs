using System.Text.RegularExpressions;
using Barnabas.Broker.Node;
using Barnabas.Broker.Telemetry;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Storage.Disks;
using Barnabas.Tests.Support.Processes;
using Barnabas.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Telemetry.Comparison;

/// <summary>
/// Runs one workload on a combined node and a broker-only node, of both Barnabas and Apache Kafka. Every <c>kafka_</c> series must have Kafka's value unless it
/// is listed here, so new metrics are compared automatically.
/// </summary>
public sealed class MetricsComparisonTests
{
    private const string ClusterId = "AAAAAAAAAAEAAAAAAAAAAg";

    // These depend on elapsed time, so both values must only be positive, or both not.
    private static readonly Regex TimeDependent = AnyOf(
        "raft_metrics_(high_watermark|log_end_offset|append_records_rate|fetch_records_rate)",
        "raft_channel_metrics|lastappliedrecordoffset|time_since_last_run_ms|max_clean_time_secs",
        "totalfetchrequests_total{(topic=replicated)?}|errors_total{error=NONE, request=Fetch}"
    );

    private static readonly Regex NotCompared = AnyOf(
        // Requests between nodes, and those with which the workload waits.
        "request=(?!(Produce|FetchConsumer|DeleteRecords|OffsetCommit|JoinGroup|SyncGroup|ConsumerGroupHeartbeat)[,}]|Fetch})",
        // Followers and Raft observers retry a Fetch with an outdated or premature epoch as often as timing requires.
        "error=(FENCED_LEADER_EPOCH|UNKNOWN_LEADER_EPOCH|NOT_LEADER_OR_FOLLOWER|UNKNOWN_TOPIC_ID|INCONSISTENT_TOPIC_ID), request=Fetch}",
        // Measurements of the machine, and momentary values.
        "totaltimems|commit_latency|avgidle|linux_disk|connection_count|purgatorysize",
        // The compressed size depends on the zlib implementation.
        "kafka_log_log_size{partition=0, topic=recompressed}",
        // Kafka has no such MBean.
        "kafka_consumergroup_|logdirectoryfull|backgroundfailures|partition_load_failures|transaction_coordinator_metrics_num_partitions"
    );

    [Fact]
    [LongScenario]
    public async Task Metrics_have_the_values_of_Apache_Kafka_after_the_same_workload()
    {
        ApacheKafka.Require(compiler: true);
        var (kafkaPort, port) = (FreePorts.Next(pairs: 2), FreePorts.Next(pairs: 2));
        using var kafka1 = new MBeanNode(Properties(1, kafkaPort), ClusterId);
        using var kafka2 = new MBeanNode(Properties(2, kafkaPort), ClusterId);
        await Task.WhenAll(kafka1.ReadAsync(), kafka2.ReadAsync());
        await using var node1 = await StartAsync(1, port);
        await using var node2 = await StartAsync(2, port);

        await MetricsWorkload.RunAsync(kafkaPort);
        await MetricsWorkload.RunAsync(port);

        // Followers and counters are updated after the responses.
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (true)
        {
            List<SeriesPair> all = [.. await CompareAsync(1, node1, kafka1), .. await CompareAsync(2, node2, kafka2)];
            if (all.TrueForAll(series => series.Matches))
            {
                Assert.InRange(all.Count(series => series.Kafka > 0), 100, all.Count);
                TestContext.Current.TestOutputHelper!.WriteLine($"Compared {all.Count} series, {all.Count(series => series.Kafka > 0)} of them positive.");
                return;
            }
            Assert.False(deadline.IsCancellationRequested, string.Join('\n', all.Where(series => !series.Matches)));
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private static async Task<IEnumerable<SeriesPair>> CompareAsync(int id, BrokerNode node, MBeanNode kafka)
    {
        var theirs = (await kafka.ReadAsync()).ToLookup(pair => WithoutDirectory(pair.Key), pair => (double?)pair.Value);
        await node.RefreshMetricsAsync();
        var ours = node.ReadMetrics().ToLookup(SeriesOf, sample => (double?)sample.Value);
        // A request or an error that only Kafka counts is also a difference.
        var counted = theirs.Where(series => Regex.IsMatch(series.Key, "_requestmetrics_(errors|requests)_total"));
        return from series in ours.Concat(counted).Select(series => series.Key).Distinct()
            where series.StartsWith("kafka_", StringComparison.Ordinal) && !NotCompared.IsMatch(series)
            // Kafka has controller metrics only on controllers.
            where id == 1 || !series.StartsWith("kafka_controller_", StringComparison.Ordinal)
            select new SeriesPair(id, series, ours[series].FirstOrDefault(), theirs[series].FirstOrDefault());
    }

    private static string SeriesOf(MetricSample sample)
    {
        var name = sample
            .Name.Replace("raftmetrics", "raft_metrics", StringComparison.Ordinal)
            .Replace("raftchannelmetrics", "raft_channel_metrics", StringComparison.Ordinal);
        var labels = sample.Labels.Select(label => $"{label.Name}={label.Value}").Order(StringComparer.Ordinal);
        return WithoutDirectory($"{name}{{{string.Join(", ", labels)}}}");
    }

    private static string WithoutDirectory(string series) => Regex.Replace(series, "logDirectory=[^}]*", "");

    private static Regex AnyOf(params string[] patterns) => new(string.Join('|', patterns));

    private static Task<BrokerNode> StartAsync(int id, int firstPort)
    {
        var config = BrokerConfig.Create(new Dictionary<string, string>(Properties(id, firstPort)) { ["log.dirs"] = "/data" });
        var disk = new MemoryDisk(TimeProvider.System);
        var formatter = new StorageFormatter(disk, TimeProvider.System, new Random(id), TextWriter.Null);
        formatter.Run(new StorageFormatOptions { Config = config, ClusterId = ClusterId });
        return BrokerNode.StartAsync(config, new SocketTransport(), disk, TimeProvider.System, new Random(id), NullLoggerFactory.Instance);
    }

    private static Dictionary<string, string> Properties(int id, int firstPort) =>
        new()
        {
            ["node.id"] = $"{id}",
            ["process.roles"] = id == 1 ? "broker,controller" : "broker",
            ["listeners"] = id == 1 ? $"PLAINTEXT://localhost:{firstPort},CONTROLLER://localhost:{firstPort + 1}" : $"PLAINTEXT://localhost:{firstPort + 2}",
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.voters"] = $"1@localhost:{firstPort + 1}",
            ["broker.session.timeout.ms"] = "60000",
            ["log.retention.ms"] = "-1",
            ["offsets.topic.num.partitions"] = "1",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["group.consumer.session.timeout.ms"] = "300000",
            ["group.consumer.max.session.timeout.ms"] = "300000",
        };

    private sealed record SeriesPair(int Node, string Series, double? Barnabas, double? Kafka)
    {
        // Kafka creates the meters of a topic on first use.
        public bool Matches =>
            TimeDependent.IsMatch(Series) ? (Barnabas > 0) == (Kafka > 0)
            : Kafka is null && Series.Contains("_total{topic=", StringComparison.Ordinal) ? Barnabas == 0
            : Barnabas == Kafka;
    }
}
