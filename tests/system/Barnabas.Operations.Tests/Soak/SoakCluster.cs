using System.Diagnostics;
using System.Globalization;
using Barnabas.Operations.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Operations.Tests.Soak;

/// <summary>The soak test's cluster, its load, and the checks after each round. Four brokers have two log directories each.</summary>
public sealed class SoakCluster : IAsyncLifetime
{
    private static readonly (string, string)[] Compacted =
    [
        ("cleanup.policy", "compact"),
        ("segment.ms", "1000"),
        ("min.cleanable.dirty.ratio", "0.01"),
        ("delete.retention.ms", "5000"),
    ];

    private static readonly string[] ShortTimers =
    [
        "log.retention.check.interval.ms=300",
        "log.initial.task.delay.ms=300",
        "log.cleaner.backoff.ms=200",
        "log.segment.delete.delay.ms=1000",
        "log.flush.offset.checkpoint.interval.ms=1000",
        "log.flush.start.offset.checkpoint.interval.ms=1000",
        "log.roll.ms=2000",
        "replica.high.watermark.checkpoint.interval.ms=500",
        "replica.lag.time.max.ms=5000",
        "num.replica.fetchers=2",
        "metadata.log.max.snapshot.interval.ms=1000",
        "metadata.log.segment.ms=2000",
        "metadata.max.retention.ms=5000",
        "leader.imbalance.check.interval.seconds=20",
        "offsets.topic.num.partitions=3",
        "transaction.state.log.num.partitions=3",
        "offsets.retention.check.interval.ms=1000",
        "producer.id.expiration.check.interval.ms=1000",
    ];

    // A counter or gauge of faults that a node isolates instead of exiting.
    private static readonly string[] FaultMetrics = ["uncleanable_partitions_count", "deadthreadcount", "backgroundfailures_total", "offlinelogdirectorycount"];

    private readonly Cluster _cluster = new();
    private readonly EventStream _events;
    private readonly EventStream _window;
    private readonly KeyedTable _table;
    private readonly KeyedTable _sessions;
    private readonly SoakOperator _operator;
    private bool _isConsistent = true;

    public SoakCluster()
    {
        _events = new EventStream(_cluster, "events", partitions: 3);
        _window = new EventStream(_cluster, "window", partitions: 2);
        _table = new KeyedTable(_cluster, "table", Seed);
        _sessions = new KeyedTable(_cluster, "sessions", Seed + 1);
        _operator = new SoakOperator(_cluster, _events, [_events.Topic, _window.Topic, _table.Topic, _sessions.Topic], new Random(Seed));
    }

    public static int Seed { get; } = TestSeeds.First;

    public async ValueTask InitializeAsync()
    {
        await Setups.StandardAsync(_cluster, brokers: 4, node =>
        {
            Manual.Configure(node, ShortTimers);
            node.Settings["log.dirs"] += $",{node.Disk("disk2")}";
            node.Settings["barnabas.metrics.listener"] = $"127.0.0.1:{FreePorts.Next()}";
        });
        await _cluster.StartAsync();
        await _cluster.CreateTopicAsync(_events.Topic, 3, 3, ("retention.ms", "-1"));
        await _cluster.CreateTopicAsync(_window.Topic, 2, 3, [.. Compacted[1..], ("cleanup.policy", "compact,delete"), ("retention.ms", "3000")]);
        await _cluster.CreateTopicAsync(_table.Topic, KeyedTable.Partitions, 3, Compacted);
        await _cluster.CreateTopicAsync(_sessions.Topic, KeyedTable.Partitions, 3, Compacted);
    }

    public async ValueTask DisposeAsync()
    {
        await _events.DisposeAsync();
        await _window.DisposeAsync();
        await _table.DisposeAsync();
        await _sessions.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    internal async Task RunRoundAsync(TimeSpan length, Action<string> log)
    {
        Assert.SkipUnless(_isConsistent, "An earlier round failed.");
        _isConsistent = false;
        await _operator.WhileANodeIsDownAsync(RecreateSessionsAsync);
        _events.Start();
        _window.Start();
        _table.Start();
        _sessions.Start();
        for (var started = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(started) < length; )
        {
            await _operator.ActAsync(log);
            await _cluster.WaitUntilHealthyAsync();
            await _events.WaitForProgressAsync();
            await AssertNoFaultMetricAsync();
        }
        await Task.WhenAll(_events.StopAsync(), _window.StopAsync(), _table.StopAsync(), _sessions.StopAsync());
        await CheckAsync();
        log(
            $"{_events.Acknowledged + _window.Acknowledged} records; "
                + $"{_table.Committed + _sessions.Committed} commits; {_table.Aborted + _sessions.Aborted} aborts"
        );
        _isConsistent = true;
    }

    private async Task RecreateSessionsAsync()
    {
        await Eventually.NoProblemAsync(async () =>
        {
            await _cluster.Admin.DeleteTopicsAsync([_sessions.Topic]);
            return (await _cluster.Admin.ListTopicsAsync()).Any(topic => topic.Name == _sessions.Topic) ? "The deleted topic still exists." : null;
        });
        await _cluster.CreateTopicAsync(_sessions.Topic, KeyedTable.Partitions, 3, Compacted);
        _sessions.Clear();
    }

    private async Task CheckAsync()
    {
        await Replicas.CheckEachAsync(_cluster, _window.Topic, _window.AssertSubset);
        await Replicas.CheckEachAsync(_cluster, _events.Topic, _events.AssertComplete);
        foreach (var table in (KeyedTable[])[_table, _sessions])
        {
            await Replicas.CheckEachAsync(_cluster, table.Topic, table.AssertTable);
            await table.AssertCommittedOffsetAsync();
        }
        await Eventually.NoProblemAsync(async () =>
            await Replicas.ReadAsync(_cluster, _window.Topic) is { Count: > 0 } left ? $"Retention has left {left.Count} expired records." : null
        );
        Assert.DoesNotContain(_cluster.Brokers.SelectMany(node => node.Output), line => line.Contains("Background task", StringComparison.Ordinal));
        _cluster.AssertNoCrash();
    }

    private async Task AssertNoFaultMetricAsync()
    {
        using var http = new HttpClient();
        foreach (var node in _cluster.Brokers)
        {
            var samples = (await http.GetStringAsync(new Uri($"http://{node.Settings["barnabas.metrics.listener"]}/metrics"))).Split('\n');
            foreach (var metric in FaultMetrics)
            {
                var values = samples
                    .Where(line => line is [not '#', ..] && line.Contains(metric, StringComparison.Ordinal))
                    .Select(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture))
                    .ToList();
                Assert.True(values.Count > 0 && values.Sum() == 0, $"Node {node.Id} reports {metric} = [{string.Join(", ", values)}]:\n{node.OutputTail()}");
            }
        }
    }
}
