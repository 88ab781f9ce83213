using System.Text.Json;
using Barnabas.Client.Admin;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Health;

/// <summary>The size of each tier of a topic, and its upload lag. A value is null unless it is known for every partition.</summary>
/// <param name="Name">The topic.</param>
/// <param name="LocalBytes">The size of one replica of each partition.</param>
/// <param name="RemoteBytes">The size of the remote segments, some of which are also local.</param>
/// <param name="LagSegments">The segments that await upload.</param>
/// <param name="LagBytes">The size of those segments.</param>
/// <param name="LocalOnlyRecords">The records that are not in remote storage, for brokers that report no lag.</param>
internal sealed record TieredTopic(string Name, long LocalBytes, long? RemoteBytes, long? LagSegments, long? LagBytes, long? LocalOnlyRecords)
{
    private const int MaxRows = 10;

    /// <summary>Returns the tiered topics of a cluster, by descending lag and size.</summary>
    public static List<TieredTopic> List(ClusterState cluster) =>
        [
            .. cluster
                .Partitions.GroupBy(partition => partition.Id.Topic)
                .Where(topic => topic.Any(partition => partition.IsTiered))
                .Select(topic => Summarize(topic.Key, [.. topic]))
                .OrderByDescending(topic => (topic.LagBytes, topic.LocalOnlyRecords, topic.RemoteBytes, topic.LocalBytes)),
        ];

    /// <summary>Formats the first topics as a table. Returns no lines if there are no topics.</summary>
    public static IEnumerable<string> ToText(List<TieredTopic> topics)
    {
        if (topics.Count == 0)
            yield break;
        List<(string Name, string Local, string Remote, string Lag)> rows =
        [
            ("TIERED TOPIC", "LOCAL", "REMOTE", "UPLOAD LAG"),
            .. topics.Take(MaxRows).Select(topic => (topic.Name, Size(topic.LocalBytes), Size(topic.RemoteBytes), topic.DescribeLag())),
        ];
        var width = rows.Max(row => row.Name.Length);
        foreach (var (name, local, remote, lag) in rows)
            yield return $"{name.PadRight(width)}  {local, 14}  {remote, 16}  {lag}";
        if (topics.Count > MaxRows)
            yield return $"Use --json to list all {topics.Count:N0} tiered topics.";

        static string Size(long? bytes) => bytes is { } known ? Summaries.Megabytes(known) : "unknown";
    }

    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString("topic", Name);
        WriteIfKnown("localBytes", LocalBytes);
        WriteIfKnown("remoteBytes", RemoteBytes);
        WriteIfKnown("uploadLagSegments", LagSegments);
        WriteIfKnown("uploadLagBytes", LagBytes);
        WriteIfKnown("localOnlyRecords", LocalOnlyRecords);
        json.WriteEndObject();

        void WriteIfKnown(string name, long? value)
        {
            if (value is { } known)
                json.WriteNumber(name, known);
        }
    }

    private static TieredTopic Summarize(string name, List<PartitionState> partitions)
    {
        return new(
            name,
            partitions.Sum(partition => partition.SizeBytes),
            Reported(status => status.RemoteBytes),
            Reported(status => status.LagSegments),
            Reported(status => status.LagBytes),
            Total(partition => partition.LocalOnlyRecords)
        );

        long? Reported(Func<TierStatus, long> value) => Total(partition => partition.Tiers is { HasSizes: true } status ? value(status) : null);

        long? Total(Func<PartitionState, long?> value) => partitions.TrueForAll(partition => value(partition) is not null) ? partitions.Sum(value) : null;
    }

    private string DescribeLag() =>
        this switch
        {
            { LagSegments: 0 } => "none",
            { LagSegments: { } segments, LagBytes: { } bytes } => $"{Summaries.Megabytes(bytes)} in {Summaries.Count((int)segments, "segment")}",
            { LocalOnlyRecords: { } records } => $"at most {records:N0} records",
            _ => "unknown",
        };
}
