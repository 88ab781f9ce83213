using System.Globalization;
using Barnabas.Coordination.Groups;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using static Barnabas.Broker.Telemetry.MetricSample;

namespace Barnabas.Broker.Telemetry;

/// <summary>Selects the per-group series of one scrape and computes their values, with the names of Kafka Exporter. Performs no I/O.</summary>
internal sealed class ConsumerLag
{
    public const int SeriesPerOffset = 2;

    // Clients can choose ids of 32 KiB, and every series repeats the id.
    private const int MaxGroupIdLength = 512;

    private readonly List<GroupSummary> _groups = [];
    private readonly List<(string GroupId, TopicPartition Partition, long Offset)> _commits = [];
    private readonly int _omittedGroups;

    /// <summary>Selects whole groups up to the limit, so that no sum is partial. Groups with members come first.</summary>
    public ConsumerLag(IReadOnlyList<GroupSummary> groups, TopicsImage topics, int maxSeries)
    {
        foreach (var group in groups.OrderBy(group => group.MemberCount == 0).ThenBy(group => group.GroupId, StringComparer.Ordinal))
        {
            var series = 1 + (SeriesPerOffset * group.OffsetCount);
            if (group.Offsets is null || series > maxSeries || group.GroupId.Length > MaxGroupIdLength)
                continue;
            maxSeries -= series;
            _groups.Add(group);
            foreach (var (partition, offset) in group.Offsets)
            {
                if (offset.CommittedOffset >= 0 && topics.Find(partition.Topic) is { } topic && !offset.HasMismatchedTopicId(topic.Id))
                    _commits.Add((group.GroupId, partition, offset.CommittedOffset));
            }
        }
        _omittedGroups = groups.Count - _groups.Count;
    }

    /// <summary>The partitions whose high watermarks <see cref="Read"/> needs.</summary>
    public IEnumerable<TopicPartition> Partitions => _commits.Select(commit => commit.Partition).Distinct();

    public IEnumerable<MetricSample> Read(IReadOnlyDictionary<TopicPartition, long> highWatermarks)
    {
        foreach (var group in _groups)
            yield return Gauge("kafka_consumergroup_members", "Members of the group.", group.MemberCount, ("consumergroup", group.GroupId));
        var unknown = 0;
        foreach (var (groupId, partition, offset) in _commits)
        {
            var index = partition.Partition.ToString(CultureInfo.InvariantCulture);
            (string, string)[] labels = [("consumergroup", groupId), ("topic", partition.Topic), ("partition", index)];
            yield return Gauge("kafka_consumergroup_current_offset", "The committed offset.", offset, labels);
            if (highWatermarks.TryGetValue(partition, out var end))
                yield return Gauge("kafka_consumergroup_lag", "The high watermark minus the committed offset.", Math.Max(0, end - offset), labels);
            else
                unknown++;
        }
        yield return Gauge("barnabas_consumergroup_lag_unknown", "Committed offsets whose partition's high watermark could not be read.", unknown);
        yield return Gauge("barnabas_consumergroup_omitted", "Groups without series, because of the series limit or the length of their id.", _omittedGroups);
    }
}
