using System.Globalization;
using Barnabas.Broker.Tiering;
using Barnabas.Client.Admin;
using static Barnabas.Broker.Telemetry.MetricSample;

namespace Barnabas.Broker.Telemetry;

/// <summary>Reports the metrics of tiered storage (KIP-405, KIP-963): one series per tiered topic, and the broker's total without a topic label.</summary>
internal static class TieringMetrics
{
    private const string Prefix = "kafka_server_brokertopicmetrics_";

    private static readonly (RemoteCounter Counter, string Name, string Help)[] Counters =
    [
        (RemoteCounter.CopyRequests, "remotecopyrequests", "Attempts to upload a segment to remote storage."),
        (RemoteCounter.CopyBytes, "remotecopybytes", "Bytes of the segments uploaded to remote storage."),
        (RemoteCounter.CopyErrors, "remotecopyerrors", "Failed attempts to upload a segment."),
        (RemoteCounter.FetchRequests, "remotefetchrequests", "Reads of records from remote storage."),
        (RemoteCounter.FetchBytes, "remotefetchbytes", "Bytes of records read from remote storage."),
        (RemoteCounter.FetchErrors, "remotefetcherrors", "Failed reads and offset lookups in remote storage."),
        (RemoteCounter.DeleteRequests, "remotedeleterequests", "Attempts to delete a remote segment."),
        (RemoteCounter.DeleteErrors, "remotedeleteerrors", "Failed attempts to delete remote segments."),
        (RemoteCounter.BuildAuxStateRequests, "buildremotelogauxstaterequests", "Attempts to restore a follower's state from remote storage."),
        (RemoteCounter.BuildAuxStateErrors, "buildremotelogauxstateerrors", "Failed attempts to restore a follower's state from remote storage."),
    ];

    public static List<MetricSample> Read(RemoteLogManager tiering)
    {
        var (context, samples, total) = (tiering.Context, new List<MetricSample>(), new List<Leader>());
        var topics = tiering.Replicas.GroupBy(replica => replica.Partition.TopicPartition.Topic).OrderBy(topic => topic.Key, StringComparer.Ordinal);
        foreach (var topic in topics)
        {
            var (topicId, label) = (topic.First().Partition.TopicId, ("topic", topic.Key));
            List<Leader> leaders = [.. topic.Select(replica => Describe(replica, context)).OfType<Leader>()];
            samples.AddRange(OfTraffic(counter => context.Traffic.Of(topicId, counter), label));
            if (leaders.Count > 0)
                samples.AddRange(OfLeaders(leaders, label));
            samples.AddRange(leaders.Where(leader => leader.Status.Loss is not null).Select(leader => LastLostOffset(leader, label)));
            total.AddRange(leaders);
        }

        return
        [
            .. samples,
            .. OfTraffic(context.Traffic.Total),
            .. OfLeaders(total),
            Gauge(
                "org_apache_kafka_storage_internals_log_remotestoragethreadpool_remotelogreadertaskqueuesize",
                "Remote reads that are running or whose result awaits a fetch.",
                tiering.Reads.Count
            ),
            Gauge(
                "barnabas_tiered_storage_unloaded_metadata_partitions",
                "Partitions of the remote log metadata topic that this broker has not loaded.",
                context.Segments.UnloadedCount
            ),
            Gauge(
                "barnabas_tiered_storage_ownership_conflict",
                "1 if this broker deletes no remote segments because a node with a copy of its data uses the same location.",
                context.Ownership.Status.Role is LocationRole.Contested or LocationRole.Displaced ? 1 : 0
            ),
        ];
    }

    private static Leader? Describe(TieredReplica replica, TieringContext context) =>
        replica.Partition.IsLeader && replica.Uploads.Observe() is { } status
            ? new(replica.Partition.TopicPartition.Partition, status, context.Segments.Find(replica.Partition.Id)?.Usage.Count ?? 0, replica.DeleteLag)
            : null;

    private static MetricSample LastLostOffset(Leader leader, (string, string) topic) =>
        Gauge(
            "barnabas_tiered_storage_last_lost_offset",
            "The highest offset of a leader partition that is lost from remote storage. Absent if none is lost.",
            leader.Status.Loss!.EndOffset - 1,
            topic,
            ("partition", leader.Partition.ToString(CultureInfo.InvariantCulture))
        );

    private static IEnumerable<MetricSample> OfTraffic(Func<RemoteCounter, long> count, params (string, string)[] labels) =>
        Counters.Select(entry => Counter($"{Prefix}{entry.Name}_total", entry.Help, count(entry.Counter), labels));

    private static IEnumerable<MetricSample> OfLeaders(List<Leader> leaders, params (string, string)[] labels)
    {
        yield return Gauge(
            "barnabas_tiered_storage_upload_stall_seconds",
            "The longest time for which the uploads of a leader partition have made no progress.",
            leaders.Select(leader => leader.Status.StalledMs).DefaultIfEmpty().Max() / 1000.0,
            labels
        );
        yield return Gauge(
            "barnabas_tiered_storage_lost_offsets",
            "Offsets of leader partitions that are not local, and whose remote objects are missing, archived or corrupt.",
            leaders.Sum(leader => leader.Status.Loss?.Count ?? 0),
            labels
        );
        // A sum without the partitions that are loading would be too low.
        if (!leaders.TrueForAll(leader => leader.Status.HasSizes))
            yield break;
        yield return Sum("remotecopylagsegments", "Closed, stable segments of leader partitions that await upload.", leader => leader.Status.LagSegments);
        yield return Sum("remotecopylagbytes", "Bytes of the segments that await upload.", leader => leader.Status.LagBytes);
        yield return Sum("remotedeletelagsegments", "Remote segments of leader partitions that await deletion.", leader => leader.DeleteLag.Segments);
        yield return Sum("remotedeletelagbytes", "Bytes of the remote segments that await deletion.", leader => leader.DeleteLag.Bytes);
        yield return Sum("remotelogsizebytes", "Bytes of the readable remote segments of leader partitions.", leader => leader.Status.RemoteBytes);
        yield return Sum("remotelogmetadatacount", "Remote segments of leader partitions, in any state.", leader => leader.SegmentCount);

        MetricSample Sum(string name, string help, Func<Leader, long> value) => Gauge(Prefix + name, help, leaders.Sum(value), labels);
    }

    private sealed record Leader(int Partition, TierStatus Status, int SegmentCount, (int Segments, long Bytes) DeleteLag);
}
