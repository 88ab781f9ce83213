using Barnabas.Broker.Coordination;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Image;

namespace Barnabas.Broker.Telemetry;

/// <summary>Collects a broker's topic, partition and client metrics.</summary>
internal sealed class BrokerMetrics(
    ReplicaManager replicas,
    FetchSessionCache fetchSessions,
    GroupMetrics groups,
    ClientTelemetry clientTelemetry,
    CoordinatorMetrics coordinators
)
{
    /// <inheritdoc cref="GroupMetrics.RefreshAsync"/>
    public Task RefreshAsync() => groups.RefreshAsync();

    public IEnumerable<MetricSample> Read() =>
        TopicMetrics
            .Read(replicas)
            .Concat(replicas.Tiering is { } tiering ? TieringMetrics.Read(tiering) : [])
            .Concat(Partitions())
            .Concat(Replicas())
            .Concat(coordinators.Read())
            .Concat(groups.Read())
            .Concat(clientTelemetry.Read());

    private IEnumerable<MetricSample> Partitions()
    {
        foreach (var partition in replicas.Partitions)
        {
            (string, string)[] labels =
            [
                ("topic", partition.TopicPartition.Topic),
                ("partition", partition.TopicPartition.Partition.ToString(System.Globalization.CultureInfo.InvariantCulture)),
            ];
            var log = partition.Log;
            yield return MetricSample.Gauge("kafka_log_log_size", "Log size in bytes, without remote segments.", log.SizeInBytes, labels);
            yield return MetricSample.Gauge("kafka_log_log_logstartoffset", "Log start offset.", log.LogStartOffset, labels);
            yield return MetricSample.Gauge("kafka_log_log_logendoffset", "Log end offset.", log.LogEndOffset, labels);
            yield return MetricSample.Gauge("kafka_log_log_numlogsegments", "Number of log segments.", log.SegmentCount, labels);
            yield return MetricSample.Gauge(
                "kafka_cluster_partition_laststableoffsetlag",
                "Records between last stable offset and high watermark.",
                log.HighWatermark - log.LastStableOffset,
                labels
            );
            yield return OnLeader("underreplicated", "1 on the leader if the partition is under-replicated.", MetricSample.Flag(IsUnderReplicated(partition)));
            var spareReplicas = InSyncBeyondMinimum(partition);
            yield return OnLeader("underminisr", "1 on the leader if the ISR is below min.insync.replicas.", MetricSample.Flag(spareReplicas < 0));
            yield return OnLeader("atminisr", "1 on the leader if the ISR is at min.insync.replicas.", MetricSample.Flag(spareReplicas == 0));
            yield return OnLeader("insyncreplicascount", "Number of in-sync replicas; 0 on a follower.", partition.Registration.Isr.Length);
            yield return OnLeader("replicascount", "Replication factor; 0 on a follower.", ReplicationFactor(partition.Registration));

            // Followers report 0, so that a sum over all brokers counts each partition once.
            MetricSample OnLeader(string name, string help, double value) =>
                MetricSample.Gauge("kafka_cluster_partition_" + name, help, partition.IsLeader ? value : 0, labels);
        }
    }

    private IEnumerable<MetricSample> Replicas()
    {
        var partitions = replicas.Partitions.Where(p => !p.Log.LogDirectory.IsOffline).ToList();
        yield return MetricSample.Gauge("kafka_server_replicamanager_partitioncount", "Partitions on this broker.", partitions.Count + replicas.OfflineCount);
        yield return MetricSample.Gauge("kafka_server_replicamanager_leadercount", "Partitions that this broker leads.", partitions.Count(p => p.IsLeader));
        yield return MetricSample.Gauge("kafka_server_replicamanager_offlinereplicacount", "Replicas that are offline.", replicas.OfflineCount);
        yield return MetricSample.Gauge(
            "kafka_server_replicamanager_underreplicatedpartitions",
            "Under-replicated partitions led by this broker.",
            partitions.Count(p => p.IsLeader && IsUnderReplicated(p))
        );
        yield return MetricSample.Gauge(
            "kafka_server_replicamanager_underminisrpartitioncount",
            "Leader partitions whose ISR is below min.insync.replicas.",
            partitions.Count(p => p.IsLeader && InSyncBeyondMinimum(p) < 0)
        );
        yield return MetricSample.Gauge(
            "kafka_server_replicamanager_atminisrpartitioncount",
            "Leader partitions whose ISR is at min.insync.replicas.",
            partitions.Count(p => p.IsLeader && InSyncBeyondMinimum(p) == 0)
        );
        yield return MetricSample.Gauge(
            "kafka_server_replicamanager_reassigningpartitions",
            "Leader partitions that are being reassigned.",
            partitions.Count(p => p.IsLeader && p.Registration.AddingReplicas.Length + p.Registration.RemovingReplicas.Length > 0)
        );
        yield return MetricSample.Counter(
            "kafka_server_replicamanager_isrshrinks_total",
            "Replicas removed from the ISR of partitions led by this broker.",
            replicas.IsrChanges.Shrinks
        );
        yield return MetricSample.Counter(
            "kafka_server_replicamanager_isrexpands_total",
            "Replicas added to the ISR of partitions led by this broker.",
            replicas.IsrChanges.Expands
        );
        yield return MetricSample.Gauge(
            "kafka_server_replicafetchermanager_maxlag",
            "Maximum lag of this broker's follower replicas, in records.",
            partitions.Where(p => !p.IsLeader).Select(p => p.FollowerLag).DefaultIfEmpty().Max(),
            ("clientId", "Replica")
        );
        yield return MetricSample.Counter(
            "kafka_server_replicamanager_failedisrupdates_total",
            "ISR changes that the controller rejected.",
            replicas.FailedIsrUpdates
        );
        yield return MetricSample.Gauge(
            "kafka_server_replicafetchermanager_failedpartitionscount",
            "Followers whose replication is failing.",
            partitions.Count(p => p.HasFetchFailed),
            ("clientId", "Replica")
        );
        yield return MetricSample.Gauge(
            "kafka_server_replicaalterlogdirsmanager_failedpartitionscount",
            "Replicas whose move to another log directory is failing.",
            replicas.Partitions.Count(p => p.HasMoveFailed),
            ("clientId", "ReplicaAlterLogDirs")
        );
        yield return MetricSample.Gauge(
            "kafka_server_delayedoperationpurgatory_purgatorysize",
            "Delayed fetches, counted once per watched partition.",
            partitions.Sum(p => p.WaitingFetches),
            ("delayedOperation", "Fetch")
        );
        yield return MetricSample.Gauge("kafka_server_fetchsessioncache_numincrementalfetchsessions", "Fetch sessions.", fetchSessions.Count);
    }

    // The replicas that a reassignment is still adding do not make a partition under-replicated.
    private static int ReplicationFactor(PartitionRegistration registration) => registration.Replicas.Length - registration.AddingReplicas.Length;

    private static bool IsUnderReplicated(Partition partition) =>
        partition.Registration is var registration && registration.Isr.Length < ReplicationFactor(registration);

    private static int InSyncBeyondMinimum(Partition partition) =>
        partition.Registration.Isr.Length - partition.Registration.EffectiveMinIsr(partition.MinInSyncReplicas);
}
