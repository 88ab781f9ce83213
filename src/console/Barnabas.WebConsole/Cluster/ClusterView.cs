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

    private const double MinFreeRatio = 0.05;

    private static readonly TimeSpan Smoothing = TimeSpan.FromSeconds(10);

    private readonly DateTimeOffset _at;
    private readonly ClusterSample? _before;
    private readonly double _seconds;
    private readonly IReadOnlyList<(DateTimeOffset At, Traffic Traffic, IReadOnlyDictionary<string, long> Lag)> _history;
    private readonly Dictionary<string, double> _writtenPerSecond;
    private readonly Dictionary<(string Group, string Topic), GroupTopicProgress> _readings;
    private readonly ILookup<string, string> _readers;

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
        // The first sample has no rates, so its point is dropped when the second one arrives.
        _history = [.. before?._before is null ? [] : before._history.TakeLast(PointsKept - 1), (at, TrafficNow(), lags)];
    }

    public ClusterSample Sample { get; }

    public ClusterNow Cluster()
    {
        var topics = Sample.Topics.Values.Where(topic => !topic.IsInternal).ToList();
        return new ClusterNow
        {
            ClusterId = Sample.Cluster.ClusterId,
            Nodes = [.. Nodes()],
            Topics = topics.Count,
            Partitions = topics.Sum(topic => topic.Partitions.Count),
            Groups = Sample.Groups.Count,
            Traffic = [.. _history.Select(point => point.Traffic with { SecondsAgo = (_at - point.At).TotalSeconds })],
            Problems = [.. Problems()],
        };
    }

    public TopicRow Topic(string name)
    {
        var topic = Sample.Topics[name];
        var partitions = topic.Partitions.Select(partition => new TopicPartition(name, partition.Partition)).ToList();
        var sizes = Sample
            .Disks.Values.SelectMany(disks => disks)
            .SelectMany(disk => partitions.Select(partition => disk.Replicas.GetValueOrDefault(partition)?.SizeInBytes ?? 0));
        var lags = _readers[name].Select(group => _readings[(group, name)].Lag).ToList();
        return new TopicRow(
            name,
            topic.IsInternal,
            partitions.Count,
            topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count,
            topic.Partitions.Count(IsUnderReplicated),
            partitions.Sum(partition => Sample.NextOffsets.GetValueOrDefault(partition) - Sample.FirstOffsets.GetValueOrDefault(partition)),
            Sample.Disks.Count == 0 ? null : sizes.Sum(),
            Math.Round(_writtenPerSecond[name], 1),
            lags.Count,
            lags.Count == 0 ? null : lags.Max()
        );
    }

    public GroupRow Group(string id)
    {
        var group = Sample.Groups[id];
        var readings = ReadingsOf(id).Select(one => one.Reading).ToList();
        return new GroupRow(
            id,
            group.Type ?? "classic",
            group.State ?? "",
            readings.Count == 0 ? null : readings.Sum(one => one.Lag),
            Math.Round(readings.Sum(one => one.LagPerSecond), 1),
            Math.Round(readings.Sum(one => one.ReadPerSecond), 1)
        );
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
        foreach (var topic in offsets.Where(offset => Sample.NextOffsets.ContainsKey(offset.Key)).GroupBy(offset => offset.Key.Topic, StringComparer.Ordinal))
        {
            var lag = topic.Sum(offset => Math.Max(0, Sample.NextOffsets[offset.Key] - offset.Value));
            if (_seconds <= 0 || before is null || old is null || !before._readings.TryGetValue((group, topic.Key), out var last))
            {
                yield return new((group, topic.Key), new GroupTopicProgress(lag, new LagTrend(_at, lag), 0));
                continue;
            }
            var read = topic.Sum(offset => old.TryGetValue(offset.Key, out var from) ? Math.Max(0, offset.Value - from) : 0);
            yield return new(
                (group, topic.Key),
                new GroupTopicProgress(
                    lag,
                    last.Trend.Next(_at, lag),
                    last.ReadPerSecond + (read / _seconds - last.ReadPerSecond) * Math.Min(1, _seconds / Smoothing.TotalSeconds)
                )
            );
        }
    }

    private Traffic TrafficNow()
    {
        var (written, writtenBytes, read, readBytes) = (0.0, 0.0, 0.0, 0.0);
        foreach (var topic in Sample.Topics.Values.Where(topic => !topic.IsInternal))
        {
            written += _writtenPerSecond[topic.Name];
            var (records, bytes) = (0L, 0L);
            foreach (var partition in topic.Partitions)
            {
                if (Sample.SizeOf(topic.Name, partition) is not { } size)
                    continue;
                var key = new TopicPartition(topic.Name, partition.Partition);
                (records, bytes) = (records + Sample.NextOffsets.GetValueOrDefault(key) - Sample.FirstOffsets.GetValueOrDefault(key), bytes + size);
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
            Sample.Topics.Values.Sum(topic => topic.Partitions.Count(IsUnderReplicated))
        );
    }

    private IEnumerable<NodeNow> Nodes()
    {
        var all = Sample.Topics.Values.SelectMany(topic => topic.Partitions).ToList();
        var leaders = all.CountBy(partition => partition.Leader?.Id ?? -1).ToDictionary();
        var replicas = all.SelectMany(partition => partition.Replicas).CountBy(node => node.Id).ToDictionary();
        foreach (var node in Sample.Cluster.Nodes.OrderBy(node => node.Id))
        {
            Sample.Disks.TryGetValue(node.Id, out var disks);
            yield return new NodeNow(
                node.Id,
                $"{node.Host}:{node.Port}",
                node.Rack,
                NodeRole.Broker | RoleOf(node.Id),
                leaders.GetValueOrDefault(node.Id),
                replicas.GetValueOrDefault(node.Id),
                disks?.Sum(disk => disk.Replicas.Values.Sum(replica => replica.SizeInBytes)),
                disks?.Sum(disk => disk.UsableBytes),
                disks?.Sum(disk => disk.TotalBytes),
                Sample.Latencies.GetValueOrDefault(node.Id) is { } took ? Math.Round(took.TotalMilliseconds, 2) : null
            );
        }
        foreach (
            var voter in Sample.Quorum?.Voters.Where(voter => Sample.Cluster.Nodes.All(node => node.Id != voter.ReplicaId)).OrderBy(voter => voter.ReplicaId)
                ?? Enumerable.Empty<QuorumReplica>()
        )
            yield return new NodeNow(voter.ReplicaId, null, null, RoleOf(voter.ReplicaId), 0, 0, null, null, null, null);
    }

    // Without a quorum description, only the controller ID in the cluster description is known.
    private NodeRole RoleOf(int node) =>
        Sample.Quorum is not { } quorum
            ? node == Sample.Cluster.Controller?.Id
                ? NodeRole.ActiveController
                : NodeRole.None
            : node == quorum.LeaderId
                ? NodeRole.Controller | NodeRole.ActiveController
                : quorum.Voters.Any(voter => voter.ReplicaId == node)
                    ? NodeRole.Controller
                    : NodeRole.None;

    private static bool IsUnderReplicated(PartitionDescription partition) => partition.InSyncReplicas.Count < partition.Replicas.Count;

    private static bool IsFallingBehind(GroupTopicProgress reading, double writtenPerSecond) =>
        reading.LagPerSecond >= Math.Max(MinLagGrowth, MinRelativeLagGrowth * writtenPerSecond)
        && reading.Lag >= Math.Max(MinLag, MinSecondsBehind * writtenPerSecond);

    private IEnumerable<Problem> Problems()
    {
        var partitions = Sample.Topics.Values.SelectMany(topic => topic.Partitions.Select(partition => (Topic: topic.Name, Partition: partition))).ToList();
        if (Of(ProblemKind.NoLeader, partitions.Where(one => one.Partition.Leader is null)) is { } leaderless)
            yield return leaderless;
        if (Sample.Disks.Values.SelectMany(disks => disks).Count(disk => disk.Error is not null) is > 0 and var offline)
            yield return new(ProblemKind.DirectoryOffline, null, null, offline);
        foreach (var (node, took) in Sample.Latencies)
        {
            if (took is null)
                yield return new(ProblemKind.NodeSilent, null, null, node);
        }
        if (Of(ProblemKind.UnderReplicated, partitions.Where(one => one.Partition.Leader is not null && IsUnderReplicated(one.Partition))) is { } lacking)
            yield return lacking;
        foreach (
            var ((group, topic), reading) in _readings
                .Where(entry => IsFallingBehind(entry.Value, _writtenPerSecond[entry.Key.Topic]))
                .OrderByDescending(entry => entry.Value.LagPerSecond)
        )
            yield return new(ProblemKind.FallingBehind, group, topic, Math.Round(reading.LagPerSecond));
        foreach (var (node, disks) in Sample.Disks)
        {
            if (disks.Any(disk => disk is { UsableBytes: { } free, TotalBytes: > 0 and var total } && free < MinFreeRatio * total))
                yield return new(ProblemKind.DiskNearlyFull, null, null, node);
        }

        static Problem? Of(ProblemKind kind, IEnumerable<(string Topic, PartitionDescription Partition)> found)
        {
            var topics = found.Select(one => one.Topic).ToList();
            return topics.Count == 0 ? null : new Problem(kind, topics.Distinct().Count() == 1 ? topics[0] : null, null, topics.Count);
        }
    }
}

/// <summary>The progress of a group on one topic.</summary>
/// <param name="Lag">The consumer lag, in records.</param>
/// <param name="Trend">The trend of the lag.</param>
/// <param name="ReadPerSecond">The consumption rate, in records per second.</param>
internal readonly record struct GroupTopicProgress(long Lag, LagTrend Trend, double ReadPerSecond)
{
    /// <summary>The lag growth, in records per second.</summary>
    public double LagPerSecond => Trend?.PerSecond ?? 0;
}

/// <summary>Detects growing consumer lag. Lag rises and falls with each periodic commit, so the trend compares its minima. Immutable.</summary>
internal sealed class LagTrend
{
    private const int MinPoints = 8;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    private readonly (DateTimeOffset At, long Lag)[] _points;

    public LagTrend(DateTimeOffset at, long lag)
        : this([(at, lag)]) { }

    private LagTrend((DateTimeOffset At, long Lag)[] points) => _points = points;

    /// <summary>The slope between the minima of the older and newer halves of the window, or 0 if there are too few points.</summary>
    public double PerSecond
    {
        get
        {
            if (_points.Length < MinPoints)
                return 0;
            var half = _points.Length / 2;
            var (before, now) = (_points[..half].MinBy(point => point.Lag), _points[half..].MinBy(point => point.Lag));
            return (now.Lag - before.Lag) / (now.At - before.At).TotalSeconds;
        }
    }

    public LagTrend Next(DateTimeOffset at, long lag)
    {
        // A large cluster is polled less often, so keep the minimum number of points even if they are outside the window.
        var old = _points.Length - Math.Max(MinPoints - 1, _points.Count(point => at - point.At <= Window));
        return new LagTrend([.. _points[Math.Max(0, old)..], (at, lag)]);
    }
}
