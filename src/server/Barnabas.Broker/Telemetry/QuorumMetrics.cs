using Barnabas.Raft.Driver;
using Barnabas.Transport.Requests;
using static Barnabas.Broker.Telemetry.MetricSample;

namespace Barnabas.Broker.Telemetry;

/// <summary>Reports Kafka's raft-metrics and raft-channel-metrics.</summary>
internal static class QuorumMetrics
{
    private const string StrimziPrefix = "kafka_server_raftmetrics_";
    private const string JmxExporterPrefix = "kafka_server_raft_metrics_";
    private const string ChannelPrefix = "kafka_server_raftchannelmetrics_";

    public static IEnumerable<MetricSample> Read(RaftDriver raft, ConnectionTraffic traffic)
    {
        // Strimzi's rules and the JMX exporter's example rules name the same MBean differently.
        foreach (var sample in OfReplica(raft))
        {
            yield return sample with
            {
                Name = StrimziPrefix + sample.Name,
            };
            yield return sample with
            {
                Name = JmxExporterPrefix + sample.Name,
            };
        }
        yield return Counter(ChannelPrefix + "request_total", "Raft requests sent.", traffic.Requests);
        yield return Counter(ChannelPrefix + "response_total", "Raft responses received.", traffic.Responses);
        yield return Counter(ChannelPrefix + "outgoing_byte_total", "Bytes of the Raft requests sent.", traffic.BytesSent);
        yield return Counter(ChannelPrefix + "incoming_byte_total", "Bytes of the Raft responses received.", traffic.BytesReceived);
        yield return Gauge(
            "barnabas_quorum_contact_age_seconds",
            "Seconds since this node last led the quorum or fetched from its leader; -1 if it never has.",
            raft.TimeSinceQuorumContact?.TotalSeconds ?? -1
        );
    }

    private static MetricSample[] OfReplica(RaftDriver raft)
    {
        var (quorum, metrics) = (raft.Describe(), raft.Metrics);
        var latency = metrics.CommitLatencyMs.Read();
        return
        [
            Gauge("current_state", "1 for this node's role in the quorum.", 1, ("current_state", metrics.State)),
            Gauge("current_leader", "The id of the quorum leader, or -1 if unknown.", quorum.Leader.LeaderId ?? -1),
            Gauge("current_vote", "The candidate that this node voted for in this epoch, or -1.", metrics.VotedId),
            Gauge("current_epoch", "The quorum's epoch.", quorum.Leader.Epoch),
            Gauge("high_watermark", "The offset below which the metadata log is committed.", quorum.HighWatermark),
            Gauge("log_end_offset", "The end offset of the metadata log.", metrics.LogEndOffset),
            Gauge("number_of_voters", "Voters of the quorum.", quorum.Voters.Count),
            Gauge("append_records_rate", "Metadata records appended as leader per second.", metrics.AppendedRecords.Read().PerSecond),
            Gauge("fetch_records_rate", "Metadata records fetched from the leader per second.", metrics.FetchedRecords.Read().PerSecond),
            Gauge("commit_latency_avg", "Recent average time from append to commit on the leader, in milliseconds.", latency.Average),
            Gauge("commit_latency_max", "Recent maximum time from append to commit on the leader, in milliseconds.", latency.Max),
        ];
    }
}
