using Barnabas.Broker.Coordination;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Replication;

namespace Barnabas.Broker.Telemetry;

/// <summary>Collects a broker's topic, partition and client metrics.</summary>
internal sealed class BrokerMetrics(
    ReplicaManager replicas,
    FetchSessionCache fetchSessions,
    TopicMetrics topics,
    ClientTelemetry clientTelemetry,
    CoordinatorMetrics coordinators
)
{
    public IEnumerable<MetricSample> Read() => Topics().Concat(Partitions()).Concat(Replicas()).Concat(coordinators.Read()).Concat(clientTelemetry.Read());

    private IEnumerable<MetricSample> Topics()
    {
        foreach (var partition in replicas.Partitions.DistinctBy(p => p.TopicPartition.Topic).OrderBy(p => p.TopicPartition.Topic, StringComparer.Ordinal))
        {
            foreach (var sample in Of(partition.TopicTraffic, ("topic", partition.TopicPartition.Topic)))
                yield return sample;
        }
        var traffic = replicas.Traffic;
        foreach (var sample in Of(traffic.Clients))
            yield return sample;
        yield return MetricSample.Counter(
            "kafka_server_brokertopicmetrics_replicationbytesin_total",
            "Bytes fetched from leaders.",
            traffic.Replication.BytesIn
        );
        yield return MetricSample.Counter(
            "kafka_server_brokertopicmetrics_replicationbytesout_total",
            "Bytes sent to followers.",
            traffic.Replication.BytesOut
        );
        yield return MetricSample.Counter(
            "kafka_server_brokertopicmetrics_reassignmentbytesin_total",
            "Bytes fetched for replicas that a reassignment adds.",
            traffic.Reassignment.BytesIn
        );
        yield return MetricSample.Counter(
            "kafka_server_brokertopicmetrics_reassignmentbytesout_total",
            "Bytes sent to replicas that a reassignment adds.",
            traffic.Reassignment.BytesOut
        );
        yield return MetricSample.Counter(
            "kafka_server_brokertopicmetrics_failedproducerequests_total",
            "Failed partition appends.",
            topics.FailedProduceRequests
        );
        yield return MetricSample.Counter("kafka_server_brokertopicmetrics_failedfetchrequests_total", "Failed partition fetches.", topics.FailedFetchRequests);

        static IEnumerable<MetricSample> Of(TrafficCounters counts, params (string, string)[] labels)
        {
            yield return MetricSample.Counter("kafka_server_brokertopicmetrics_bytesin_total", "Bytes appended as leader.", counts.BytesIn, labels);
            yield return MetricSample.Counter("kafka_server_brokertopicmetrics_bytesout_total", "Bytes sent to consumers.", counts.BytesOut, labels);
            yield return MetricSample.Counter("kafka_server_brokertopicmetrics_messagesin_total", "Records appended as leader.", counts.MessagesIn, labels);
        }
    }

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
            var registration = partition.Registration;
            yield return MetricSample.Gauge("kafka_log_log_size", "Log size in bytes.", log.SizeInBytes, labels);
            yield return MetricSample.Gauge("kafka_log_log_logstartoffset", "Log start offset.", log.LogStartOffset, labels);
            yield return MetricSample.Gauge("kafka_log_log_logendoffset", "Log end offset.", log.LogEndOffset, labels);
            yield return MetricSample.Gauge("kafka_log_log_numlogsegments", "Number of log segments.", log.SegmentCount, labels);
            yield return MetricSample.Gauge(
                "kafka_cluster_partition_laststableoffsetlag",
                "Records between last stable offset and high watermark.",
                log.HighWatermark - log.LastStableOffset,
                labels
            );
            yield return MetricSample.Gauge(
                "kafka_cluster_partition_underreplicated",
                "1 if the partition is under-replicated.",
                MetricSample.Flag(registration.Isr.Length < registration.Replicas.Length),
                labels
            );
            yield return MetricSample.Gauge("kafka_cluster_partition_insyncreplicascount", "Number of in-sync replicas.", registration.Isr.Length, labels);
            yield return MetricSample.Gauge("kafka_cluster_partition_replicascount", "Replicas.", registration.Replicas.Length, labels);
        }
    }

    private IEnumerable<MetricSample> Replicas()
    {
        var partitions = replicas.Partitions;
        yield return MetricSample.Gauge("kafka_server_replicamanager_partitioncount", "Partitions on this broker.", partitions.Count);
        yield return MetricSample.Gauge("kafka_server_replicamanager_leadercount", "Partitions that this broker leads.", partitions.Count(p => p.IsLeader));
        yield return MetricSample.Gauge("kafka_server_replicamanager_offlinereplicacount", "Replicas that are offline.", replicas.OfflineCount);
        yield return MetricSample.Gauge(
            "kafka_server_replicamanager_underreplicatedpartitions",
            "Under-replicated partitions led by this broker.",
            partitions.Count(p => p.IsLeader && p.Registration.Isr.Length < p.Registration.Replicas.Length)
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
            partitions.Count(p => p.HasMoveFailed),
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

    private static int InSyncBeyondMinimum(Partition partition) =>
        partition.Registration.Isr.Length - Math.Min(partition.MinInSyncReplicas, partition.Registration.Replicas.Length);
}
