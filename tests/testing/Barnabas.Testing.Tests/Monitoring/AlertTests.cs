using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Tiering.Ownership;

namespace Barnabas.Testing.Tests.Monitoring;

/// <summary>Causes the condition of each alert in deploy/monitoring/alerts.yml, and checks that no other alert fires.</summary>
public sealed class AlertTests
{
    private const string Offsets = "__consumer_offsets";

    private static readonly (Func<MonitoredCluster> Cause, string[] Alerts)[] Faults =
    [
        (LoseQuorum, ["KafkaQuorumLost", "KafkaNodeWithoutQuorumContact", "KafkaNodeDown"]),
        (LoseBroker, ["KafkaNodeDown", "KafkaPartitionsWithoutLeader", "KafkaBelowMinInsyncReplicas", "KafkaPartitionsLackReplicas", "KafkaQuorumDegraded"]),
        (RemoveVoterAndItsTarget, ["KafkaQuorumDegraded"]),
        (RemoveAllTargets, ["KafkaNotScraped"]),
        (ElectUncleanly, ["KafkaUncleanLeaderElection"]),
        (ElectUncleanlyBeforeFirstScrape, ["KafkaUncleanLeaderElection"]),
        (RestartWithoutLeaderRebalance, ["KafkaLeaderImbalance"]),
        (FillDisk, ["KafkaLogDirectoryFull"]),
        (FailDiskDuringMove, ["KafkaLogDirectoryFailed", "KafkaReplicasOffline", "KafkaReplicaMoveFailed", "KafkaPartitionsWithoutLeader"]),
        (ReplicateCorruptLog, ["KafkaReplicationFailed", "KafkaLogCorruption", "KafkaSegmentsDamaged"]),
        (
            CorruptOffsetsLog,
            ["KafkaCoordinatorPartitionsFailed", "KafkaLogCorruption", "KafkaSegmentsDamaged", "KafkaPartitionsUncleanable", "KafkaLogMaintenanceFailing"]
        ),
        (ExceedGroupStateLimit, ["KafkaMemoryLimitReached"]),
        (StopConsuming, ["KafkaConsumerStalled"]),
        (ThrottleScrubbing, ["KafkaScrubOverdue"]),
        (StallCompaction, ["KafkaLogCleanerStalled"]),
        (BreakRemoteStorage, ["KafkaRemoteUploadsStalled", "KafkaRemoteReadsFailing", "KafkaRemoteDeletesFailing"]),
        (ExpireRemoteObject, ["KafkaRemoteRecordsLost"]),
        (ClaimRemoteStorageAsAnEarlierCopy, ["KafkaRemoteStorageConflict"]),
        (RestartWithoutRemoteLogMetadata, ["KafkaRemoteMetadataNotLoaded", "KafkaPartitionsWithoutLeader", "KafkaQuorumDegraded"]),
    ];

    public static TheoryData<string> FaultNames => new(Faults.Select(fault => fault.Cause.Method.Name));

    [Fact]
    public void Every_alert_is_tested_and_documented()
    {
        var alerts = Regex.Matches(File.ReadAllText(Promtool.PathOf("alerts.yml")), @"alert: (\w+)").Select(match => match.Groups[1].Value).ToHashSet();
        var manual = File.ReadAllText(Path.Combine(Repository.Root, "docs", "monitoring.md"));

        Assert.Equal(alerts, Faults.SelectMany(fault => fault.Alerts).Concat(PipelineAlertTests.Alerts).ToHashSet());
        Assert.All(alerts, alert => Assert.Contains($"| `{alert}` |", manual, StringComparison.Ordinal));
        Assert.Equal(alerts.Count, Regex.Count(File.ReadAllText(Promtool.PathOf("alerts.yml")), "severity: (critical|warning)"));
        Assert.Equal(alerts.Count, Regex.Count(File.ReadAllText(Promtool.PathOf("alerts.yml")), "description: "));
    }

    [Theory]
    [MemberData(nameof(FaultNames))]
    public async Task A_fault_fires_exactly_its_alerts(string name)
    {
        Promtool.Require();
        var (cause, alerts) = Faults.Single(fault => fault.Cause.Method.Name == name);

        await Promtool.AssertAsync(cause().History, alerts);
    }

    // A simulated node cannot be scraped before it serves. HealthTests checks that a starting node exports these values.
    [Fact]
    public async Task A_node_that_waits_for_a_quorum_at_startup_fires_the_quorum_alerts()
    {
        Promtool.Require();
        var scrape = new Dictionary<string, string>
        {
            ["up"] = "1",
            ["kafka_controller_kafkacontroller_activecontrollercount"] = "0",
            ["kafka_server_kafkaserver_brokerstate"] = "1",
            ["barnabas_quorum_contact_age_seconds"] = "-1",
        }.ToDictionary(sample => sample.Key + """{job="kafka",instance="node-1"}""", sample => sample.Value);

        await Promtool.AssertAsync([scrape, scrape, scrape], ["KafkaQuorumLost", "KafkaNodeWithoutQuorumContact", "KafkaNodeDown"]);
    }

    [Fact]
    [LongScenario]
    public async Task A_healthy_cluster_fires_no_alert_through_a_restart_and_a_reassignment_and_fills_every_dashboard_panel()
    {
        Promtool.Require();
        var cluster = new MonitoredCluster(3);
        var scenario = cluster.Scenario;
        scenario.Create("words", [1, 2]);
        scenario.Produce("words", 5);
        cluster.Observe(1);
        scenario.Stop(cluster[1]);
        Start(cluster, 1);
        scenario.ConfigureTopic("words", "follower.replication.throttled.replicas=*");
        scenario.ConfigureBroker(3, "follower.replication.throttled.rate=1");
        scenario.Produce("words", 4, 900_000);
        scenario.Reassign("words", 1, 2, 3);
        cluster.Commit("group", "words", 8);
        Consume(cluster, "words");

        cluster.Observe(17);

        Assert.NotEmpty(scenario.Registration("words").AddingReplicas);
        await Promtool.AssertAsync(cluster.History, [], QueriesOf(ReadPanels().Where(panel => (string?)panel!["type"] != "row")));
    }

    [Fact]
    public async Task Healthy_tiered_storage_fires_no_alert_and_fills_its_dashboard_row()
    {
        Promtool.Require();
        var cluster = WithRemoteRecords();
        cluster.Scenario.Await(cluster.StartReading());
        DeleteFirstRecord(cluster);

        cluster.Observe(18);

        Assert.Equal(1, cluster.Scenario.Metric(1, "remotedeleterequests_total"));
        Assert.True(cluster.Scenario.Metric(1, "remotefetchbytes_total") > 0);
        var row = ReadPanels().Single(panel => (string?)panel!["title"] == "Tiered storage");
        await Promtool.AssertAsync(cluster.History, [], QueriesOf(row!["panels"]!.AsArray()));
    }

    private static JsonArray ReadPanels()
    {
        var dashboard = File.ReadAllText(Promtool.PathOf("grafana.json"))
            .Replace("$instance", ".*", StringComparison.Ordinal)
            .Replace("$__rate_interval", "4m", StringComparison.Ordinal);
        return JsonNode.Parse(dashboard)!["panels"]!.AsArray();
    }

    private static string[] QueriesOf(IEnumerable<JsonNode?> panels) =>
        [.. panels.SelectMany(panel => panel!["targets"]!.AsArray()).Select(target => (string)target!["expr"]!)];

    private static MonitoredCluster ExceedGroupStateLimit()
    {
        var cluster = new MonitoredCluster(1, "barnabas.coordinator.state.max.bytes=1048576");
        cluster.Scenario.Create("words", [1]);
        cluster.Observe(1);
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("words", 0)] = new(0) };
        cluster.Scenario.Await(
            cluster.Scenario.StartAdmin(async admin =>
            {
                for (var group = 0; group < 40; group++)
                    await admin.AlterGroupOffsetsAsync($"{group}".PadLeft(20_000, 'g'), offsets);
            })
        );
        cluster.Observe(2);
        return cluster;
    }

    private static MonitoredCluster StopConsuming()
    {
        var cluster = new MonitoredCluster(1, "offsets.topic.num.partitions=1");
        cluster.Scenario.Create("words", [1]);
        cluster.Scenario.Produce("words", 5);
        cluster.Commit("group", "words", 2);
        cluster.Observe(13);
        return cluster;
    }

    private static MonitoredCluster LoseQuorum()
    {
        var cluster = new MonitoredCluster(3);
        // The active controller survives, so it has to notice the loss itself.
        var active = cluster.Scenario.Cluster.Controller;
        foreach (var node in cluster.Scenario.Cluster.Nodes.Where(node => node.Id != active))
            node.Kill();
        cluster.Observe(3);
        return cluster;
    }

    private static MonitoredCluster LoseBroker()
    {
        var cluster = new MonitoredCluster(3);
        cluster.Scenario.Create("replicated", [1, 3]);
        cluster.Scenario.Create("single", [3]);
        cluster[3].Kill();
        cluster.Observe(11);
        return cluster;
    }

    private static MonitoredCluster RemoveVoterAndItsTarget()
    {
        var cluster = new MonitoredCluster(3);
        cluster[3].Kill();
        cluster.Targets.Remove(3);
        cluster.Observe(11);
        return cluster;
    }

    private static MonitoredCluster RemoveAllTargets()
    {
        var cluster = new MonitoredCluster(1);
        cluster.Observe(1);
        cluster.Targets.Clear();
        cluster.Observe(6);
        return cluster;
    }

    private static MonitoredCluster ElectUncleanlyBeforeFirstScrape()
    {
        var cluster = ElectUncleanly();
        cluster.History.RemoveAt(0);
        return cluster;
    }

    private static MonitoredCluster ElectUncleanly()
    {
        var cluster = new MonitoredCluster(5, "min.insync.replicas=1");
        var scenario = cluster.Scenario;
        int[] replicas = [.. Enumerable.Range(1, 5).Where(id => id != scenario.Cluster.Controller).Take(2)];
        scenario.Create("words", replicas);
        cluster.Observe(1);
        scenario.Stop(cluster[replicas[1]]);
        scenario.Produce("words", 1);
        scenario.Stop(cluster[replicas[0]]);
        Start(cluster, replicas[1]);
        scenario.Admin(admin => admin.ElectLeadersAsync(ElectionType.Unclean, [new TopicPartition("words", 0)]));
        cluster.Observe(1);
        return cluster;
    }

    private static MonitoredCluster RestartWithoutLeaderRebalance()
    {
        var cluster = new MonitoredCluster(3, "auto.leader.rebalance.enable=false");
        cluster.Scenario.Create("words", [1, 2]);
        cluster.Scenario.Stop(cluster[1]);
        Start(cluster, 1);
        cluster.Observe(16);
        return cluster;
    }

    private static MonitoredCluster FillDisk()
    {
        var cluster = new MonitoredCluster(1, "metadata.log.dir=/metadata");
        cluster.Scenario.Create("words", [1]);
        cluster[1].Disk.IsFullAt = path => path.StartsWith("/data", StringComparison.Ordinal);
        cluster.Observe(2);
        return cluster;
    }

    private static MonitoredCluster FailDiskDuringMove()
    {
        var cluster = new MonitoredCluster(1, "log.dirs=/data,/other");
        var scenario = cluster.Scenario;
        foreach (var (topic, directory) in new[] { ("moving", "/data"), ("lost", "/other") })
        {
            scenario.Create(topic, [1]);
            scenario.Move(1, topic, directory);
            scenario.Await(() => scenario.Replica(1, topic)!.Log.LogDirectory.Path == directory);
        }
        scenario.Produce("moving", 5);
        scenario.ConfigureBroker(1, "replica.alter.log.dirs.io.max.bytes.per.second=0");
        scenario.Move(1, "moving", "/other");
        cluster[1].Disk.FailsAt = path => path.StartsWith("/other", StringComparison.Ordinal);
        _ = scenario.StartProducing("lost", 1);
        cluster.Observe(7);
        return cluster;
    }

    private static MonitoredCluster ReplicateCorruptLog()
    {
        var cluster = new MonitoredCluster(3, "min.insync.replicas=1", "log.index.interval.bytes=1");
        cluster.Scenario.Create("words", [1]);
        cluster.Scenario.Produce("words", 10);
        CorruptFirstBatch(cluster, "words");
        cluster.Scenario.Reassign("words", 1, 2);
        cluster.Observe(7);
        return cluster;
    }

    private static MonitoredCluster CorruptOffsetsLog()
    {
        var cluster = WithDirtyOffsetsLog("log.cleaner.backoff.ms=90000");
        CorruptFirstBatch(cluster, Offsets);
        cluster.Observe(13);
        return cluster;
    }

    private static MonitoredCluster ThrottleScrubbing()
    {
        var cluster = new MonitoredCluster(1, "barnabas.log.scrub.interval.ms=60000", "barnabas.log.scrub.max.bytes.per.second=1");
        cluster.Scenario.Create("words", [1]);
        cluster.Scenario.Produce("words", 1);
        cluster.Scenario.Replica(1, "words")!.Log.Roll();
        cluster.Observe(14);
        return cluster;
    }

    private static MonitoredCluster StallCompaction()
    {
        var cluster = WithDirtyOffsetsLog("log.cleaner.io.max.bytes.per.second=1");
        cluster.Observe(72);
        return cluster;
    }

    private static MonitoredCluster BreakRemoteStorage()
    {
        var cluster = WithRemoteRecords();
        cluster[1].Disk.Rename("/remote", "/unmounted");
        DeleteFirstRecord(cluster);
        cluster.FillSegments(1);
        _ = cluster.StartReading();
        cluster.Observe(18);
        Assert.Equal(["remote-reads-failing", "uploads-stuck", "remote-deletions-failing"], cluster.FindProblems());
        return cluster;
    }

    private static MonitoredCluster ExpireRemoteObject()
    {
        var cluster = WithRemoteRecords();
        var (partition, disk) = (cluster.Scenario.Replica(1, TieredMonitoring.Topic)!.Id, cluster[1].Disk);
        var directory = $"/remote/{partition.Topic}-{partition.TopicId}/0";
        disk.DeleteFile($"{directory}/{disk.List(directory).Select(entry => entry.Name).Order(StringComparer.Ordinal).First()}");
        cluster.Observe(5);
        Assert.Equal(["remote-records-lost"], cluster.FindProblems());
        Assert.Equal(1, cluster.Scenario.Metric(1, "lost_offsets", TieredMonitoring.Topic));
        return cluster;
    }

    private static MonitoredCluster ClaimRemoteStorageAsAnEarlierCopy()
    {
        var cluster = WithRemoteRecords();
        var disk = cluster[1].Disk;
        var path = "/remote/" + disk.List("/remote").Single(entry => entry.Name.StartsWith(OwnerMarker.NamePrefix, StringComparison.Ordinal)).Name;
        var own = OwnerMarker.Parse(disk.ReadAllText(path))!;
        disk.WriteAtomically(path, (own with { Incarnation = new(1, 1), Generation = 0, Seen = [own.Incarnation] }).ToText());
        cluster.Observe(2);
        Assert.Equal(["remote-storage-not-owned"], cluster.FindProblems());
        return cluster;
    }

    private static MonitoredCluster RestartWithoutRemoteLogMetadata()
    {
        var cluster = TieredMonitoring.Start(nodes: 3);
        var scenario = cluster.Scenario;
        scenario.Create(TieredMonitoring.MetadataTopic, [3]);
        cluster.CreateTiered([1]);
        scenario.Stop(cluster[3]);
        cluster.Targets.Remove(3);
        scenario.Stop(cluster[1]);
        Start(cluster, 1);
        cluster.Observe(11);
        Assert.Contains("remote-metadata-not-loaded", cluster.FindProblems());
        return cluster;
    }

    private static MonitoredCluster WithRemoteRecords()
    {
        var cluster = TieredMonitoring.Start(properties: "log.retention.check.interval.ms=10000");
        cluster.CreateTiered([1], 1, "local.retention.bytes=1");
        cluster.FillSegments(4);
        cluster.Observe(2);
        return cluster;
    }

    private static void DeleteFirstRecord(MonitoredCluster cluster) =>
        cluster.Scenario.Admin(admin => admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(TieredMonitoring.Topic, 0)] = 1 }));

    private static MonitoredCluster WithDirtyOffsetsLog(string setting)
    {
        var cluster = new MonitoredCluster(1, "offsets.topic.num.partitions=1", "log.index.interval.bytes=1", "log.roll.ms=1000", setting);
        cluster.Scenario.Create("words", [1]);
        for (var offset = 0; offset < 20; offset++)
            cluster.Commit(new string('g', 400), "words", offset);
        return cluster;
    }

    private static void CorruptFirstBatch(MonitoredCluster cluster, string topic)
    {
        var path = $"/data/{topic}-0/00000000000000000000.log";
        cluster.Scenario.Stop(cluster[1]);
        var bytes = cluster[1].Disk.ReadAllBytes(path);
        bytes[70] ^= 1;
        cluster[1].Disk.WriteAtomically(path, bytes);
        Start(cluster, 1);
    }

    private static void Start(MonitoredCluster cluster, int id)
    {
        cluster[id].Start();
        cluster.Scenario.Await(cluster[id].Started);
        cluster.Scenario.Advance(2);
    }

    private static void Consume(MonitoredCluster cluster, string topic)
    {
        var (process, nodes) = (cluster.Scenario.World.NewProcess("consumer"), cluster.Scenario.Cluster);
        var environment = nodes.Environment(process, nodes.Network.Add("consumer"));
        var options = new ConsumerOptions { BootstrapServers = nodes.BootstrapServers, AutoOffsetReset = OffsetReset.Earliest };
        cluster.Scenario.Await(
            process.RunAsync(async () =>
            {
                await using var consumer = new Consumer<string?, string?>(options, Deserializers.Utf8, Deserializers.Utf8, environment);
                consumer.Assign([new TopicPartition(topic, 0)]);
                Assert.NotEmpty(await consumer.PollAsync(TimeSpan.FromSeconds(30)));
            })
        );
    }
}
