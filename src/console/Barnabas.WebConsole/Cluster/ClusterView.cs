using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The latest cluster sample, with the rates and trends derived from earlier samples. Immutable.</summary>
internal sealed class ClusterView
{
    private const int PointsKept = 150;

    // A few seconds of lag, or very slow lag growth, is not reported as a problem.
    private const double MinLagGrowth = 1;
    private const double MinRelativeLagGrowth = 0.02;
    private const long MinLag = 100;
    private const double MinSecondsBehind = 10;

    private static readonly TimeSpan Smoothing = TimeSpan.FromSeconds(10);

    private readonly DateTimeOffset _at;
    private readonly ClusterSample? _before;
    private readonly double _seconds;
    private readonly IReadOnlyList<(DateTimeOffset At, Traffic Traffic, IReadOnlyDictionary<string, long> Lag)> _history;
    private readonly Dictionary<string, double> _writtenPerSecond;
    private readonly Dictionary<(string Group, string Topic), GroupTopicProgress> _readings;
    private readonly ILookup<string, string> _readers;
    private readonly IReadOnlyList<Problem> _problems;

    /// <summary>Creates a view from a new sample.</summary>
    /// <param name="sample">The sample.</param>
    /// <param name="at">The time of the sample.</param>
    /// <param name="before">The previous view, or null for the first sample.</param>
    public ClusterView(ClusterSample sample, DateTimeOffset at, ClusterView? before)
    {
        (Sample, _at, _before, _seconds) = (sample, at, before?.Sample, before is null ? 0 : (at - before._at).TotalSeconds);
        _writtenPerSecond = sample.Topics.Values.ToDictionary(
            topic => topic.Name,
            topic => topic.Partitions.Sum(partition => WrittenPerSecond(topic.Name, partition.Partition)),
            StringComparer.Ordinal
        );
        _readings = sample
            .Committed.SelectMany(group => Readings(group.Key, group.Value, before))
            .ToDictionary(reading => reading.Key, reading => reading.Value);
        _readers = _readings.Keys.ToLookup(key => key.Topic, key => key.Group, StringComparer.Ordinal);
        var lags = _readings.GroupBy(one => one.Key.Group).ToDictionary(group => group.Key, group => group.Sum(one => one.Value.Lag));
        _problems = [.. ClusterHealth.Check(sample).Concat(FindGrowingLag()).OrderBy(problem => problem.Kind)];
        // The first sample has no rates, so its point is dropped when the second one arrives.
        _history = [.. before?._before is null ? [] : before._history.TakeLast(PointsKept - 1), (at, TrafficNow(), lags)];
    }

    public ClusterSample Sample { get; }

    public DateTimeOffset SampledAt => _at;

    public DataGaps Gaps => Sample.Gaps | (Sample.Controller.Reassignments is null ? DataGaps.Health : DataGaps.None);

    public ClusterNow Cluster()
    {
        var topics = Sample.Topics.Values.Where(topic => !Sample.IsInternal(topic.Name)).ToList();
        return new ClusterNow
        {
            ClusterId = Sample.Cluster.ClusterId,
            Nodes = [.. ClusterNodes.List(Sample)],
            Topics = topics.Count,
            Partitions = topics.Sum(topic => topic.Partitions.Count),
            Groups = Sample.Groups.Count,
            Traffic = [.. _history.Select(point => point.Traffic with { SecondsAgo = (_at - point.At).TotalSeconds })],
            Problems = _problems,
            Gaps = Gaps,
            SampledAt = _at,
            IsLagPartial = Gaps.HasFlag(DataGaps.Groups) || _readings.Values.Any(reading => reading.IsPartial),
        };
    }

    public TopicRow Topic(string name)
    {
        var topic = Sample.Topics[name];
        var partitions = topic.Partitions.Select(partition => new TopicPartition(name, partition.Partition)).ToList();
        var sizes = Sample
            .Disks.Values.SelectMany(disks => disks.Values)
            .SelectMany(disk => partitions.Select(partition => disk.Replicas.GetValueOrDefault(partition)?.SizeInBytes ?? 0));
        var lags = _readers[name].Select(group => _readings[(group, name)].Lag).ToList();
        return new TopicRow(
            name,
            Sample.IsInternal(name),
            partitions.Count,
            topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count,
            topic.Partitions.Count(IsUnderReplicated),
            partitions.Sum(partition => Sample.OffsetRangeOf(partition) ?? 0),
            Sample.Disks.Count == 0 ? null : sizes.Sum(),
            Math.Round(_writtenPerSecond[name], 1),
            lags.Count,
            lags.Count == 0 ? null : lags.Max()
        )
        {
            IsPartial = partitions.Exists(partition => Sample.OffsetRangeOf(partition) is null),
            IsSizePartial = topic.Partitions.SelectMany(partition => partition.Replicas).Any(node => !Sample.Disks.ContainsKey(node.Id)),
            Tiers = Sample.Tiers.Count == 0 ? null : TierSample.Total(partitions.Select(partition => Sample.Tiers.GetValueOrDefault(partition))),
        };
    }

    public GroupRow Group(string id) => Summarize(id, [.. ReadingsOf(id).Select(one => one.Reading)]);

    /// <summary>The groups that read a topic, with their lag and rate on that topic only.</summary>
    public IEnumerable<GroupRow> GroupsOf(string topic) => ReadersOf(topic).Select(id => Summarize(id, [_readings[(id, topic)]]));

    private GroupRow Summarize(string id, List<GroupTopicProgress> readings)
    {
        var group = Sample.Groups[id];
        return new GroupRow(
            id,
            group.Type ?? "classic",
            group.State ?? "",
            readings.Count == 0 ? null : readings.Sum(one => one.Lag),
            Math.Round(readings.Sum(one => one.LagPerSecond), 1),
            Math.Round(readings.Sum(one => one.ReadPerSecond), 1)
        )
        {
            IsPartial = !Sample.Committed.ContainsKey(id) || readings.Exists(one => one.IsPartial),
            Protocol = group.ProtocolType,
        };
    }

    public IReadOnlyList<Point> LagOverTime(string group) =>
        [.. _history.Where(point => point.Lag.ContainsKey(group)).Select(point => new Point((_at - point.At).TotalSeconds, point.Lag[group]))];

    /// <summary>The groups that read a topic.</summary>
    public IEnumerable<string> ReadersOf(string topic) => _readers[topic].Order(StringComparer.Ordinal);

    /// <summary>The lag and consumption rate of a group for each of its topics.</summary>
    public IEnumerable<(string Topic, GroupTopicProgress Reading)> ReadingsOf(string group) =>
        Sample.Committed.TryGetValue(group, out var offsets)
            ? offsets
                .Keys.Select(partition => partition.Topic)
                .Distinct(StringComparer.Ordinal)
                .Where(topic => _readings.ContainsKey((group, topic)))
                .Select(topic => (topic, _readings[(group, topic)]))
            : [];

    public double WrittenPerSecond(string topic, int partition)
    {
        var key = new TopicPartition(topic, partition);
        return _before is not null && _seconds > 0 && Sample.NextOffsets.TryGetValue(key, out var next) && _before.NextOffsets.TryGetValue(key, out var old)
            ? Math.Max(0, next - old) / _seconds
            : 0;
    }

    private IEnumerable<KeyValuePair<(string Group, string Topic), GroupTopicProgress>> Readings(
        string group,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        ClusterView? before
    )
    {
        var old = _before?.Committed.GetValueOrDefault(group);
        foreach (var topic in offsets.Where(offset => Sample.Topics.ContainsKey(offset.Key.Topic)).GroupBy(offset => offset.Key.Topic, StringComparer.Ordinal))
        {
            var lag = topic.Sum(offset => Math.Max(0, Sample.NextOffsets.TryGetValue(offset.Key, out var end) ? end - offset.Value : 0));
            var isPartial = topic.Any(offset => !Sample.NextOffsets.ContainsKey(offset.Key));
            if (_seconds <= 0 || before is null || old is null || !before._readings.TryGetValue((group, topic.Key), out var last))
            {
                yield return new((group, topic.Key), new GroupTopicProgress(lag, new LagTrend(_at, lag), 0, isPartial));
                continue;
            }
            var read = topic.Sum(offset => old.TryGetValue(offset.Key, out var from) ? Math.Max(0, offset.Value - from) : 0);
            yield return new(
                (group, topic.Key),
                new GroupTopicProgress(
                    lag,
                    // The lag of a partition that is online again is not growth.
                    isPartial == last.IsPartial
                        ? last.Trend.Next(_at, lag)
                        : new LagTrend(_at, lag),
                    last.ReadPerSecond + (read / _seconds - last.ReadPerSecond) * Math.Min(1, _seconds / Smoothing.TotalSeconds),
                    isPartial
                )
            );
        }
    }

    private Traffic TrafficNow()
    {
        var (written, writtenBytes, read, readBytes) = (0.0, 0.0, 0.0, 0.0);
        foreach (var topic in Sample.Topics.Values.Where(topic => !Sample.IsInternal(topic.Name)))
        {
            written += _writtenPerSecond[topic.Name];
            var (records, bytes) = (0L, 0L);
            foreach (var partition in topic.Partitions)
            {
                if (Sample.SizeOf(topic.Name, partition) is not { } size)
                    continue;
                var key = new TopicPartition(topic.Name, partition.Partition);
                (records, bytes) = (records + Math.Max(0, Sample.LocalOffsetRangeOf(key) ?? 0), bytes + size);
                // If a segment was deleted, the number of bytes written is unknown.
                if (_before?.SizeOf(topic.Name, partition) is { } old)
                    writtenBytes += Math.Max(0, size - old) / _seconds;
            }
            var perSecond = _readers[topic.Name].Sum(group => _readings[(group, topic.Name)].ReadPerSecond);
            read += perSecond;
            if (records > 0)
                readBytes += perSecond * bytes / records;
        }
        return new Traffic(
            0,
            Math.Round(written, 1),
            Math.Round(writtenBytes),
            Math.Round(read, 1),
            Math.Round(readBytes),
            Math.Round(Sample.Latencies.Values.Max(took => took?.TotalMilliseconds) ?? 0, 2),
            _readings.Values.Sum(reading => reading.Lag),
            (int)_problems.Where(problem => problem.Kind == ProblemKind.UnderReplicated).Sum(problem => problem.Figure)
        );
    }

    private static bool IsUnderReplicated(PartitionDescription partition) => partition.InSyncReplicas.Count < partition.Replicas.Count;

    private static bool IsFallingBehind(GroupTopicProgress reading, double writtenPerSecond) =>
        reading.LagPerSecond >= Math.Max(MinLagGrowth, MinRelativeLagGrowth * writtenPerSecond)
        && reading.Lag >= Math.Max(MinLag, MinSecondsBehind * writtenPerSecond);

    private IEnumerable<Problem> FindGrowingLag() =>
        _readings
            .Where(entry => IsFallingBehind(entry.Value, _writtenPerSecond[entry.Key.Topic]))
            .OrderByDescending(entry => entry.Value.LagPerSecond)
            .Select(entry => new Problem(ProblemKind.FallingBehind, entry.Key.Group, entry.Key.Topic, Math.Round(entry.Value.LagPerSecond)));
}

/// <summary>The progress of a group on one topic.</summary>
/// <param name="Lag">The consumer lag, in records.</param>
/// <param name="Trend">The trend of the lag.</param>
/// <param name="ReadPerSecond">The consumption rate, in records per second.</param>
/// <param name="IsPartial">Whether the lag omits partitions whose end offset is unknown.</param>
internal readonly record struct GroupTopicProgress(long Lag, LagTrend Trend, double ReadPerSecond, bool IsPartial)
{
    /// <summary>The lag growth, in records per second.</summary>
    public double LagPerSecond => Trend?.PerSecond ?? 0;
}
