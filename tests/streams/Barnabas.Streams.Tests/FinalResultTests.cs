using System.Text;
using Barnabas.Streams.Running;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Results that are emitted when a window closes, from a task with the default emit interval and a manual wall clock.</summary>
public sealed class FinalResultTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-final-").FullName;
    private readonly StreamsBuilder _builder = new();
    private long _now;

    public static MatrixTheoryData<string, bool, bool> Cases => new(["tumbling", "hopping", "sliding", "session"], [false, true], [false, true]);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Cases))]
    public void Each_closed_window_is_emitted_once_in_a_backlog_with_gaps(string kind, bool isOnDisk, bool isCached)
    {
        var (expected, emitted) = (new Dictionary<Windowed<string>, long>(), new List<KeyValuePair<Windowed<string>, long>>());
        var records = _builder.Stream<string, string>("in").GroupByKey();
        Count(records, kind, EmitStrategy.OnWindowUpdate, Grace, new() { IsCached = false }).ToStream().Process(() => new LastValues(expected));
        Count(records, kind, EmitStrategy.OnWindowClose, Grace, new() { IsCached = isCached })
            .ToStream()
            .ForEach((window, count) => emitted.Add(new(window, count)));
        using var task = BeginTask(isOnDisk);
        var time = 0L;
        for (var number = 0; number < 200; number++)
        {
            time += number % 50 == 49 ? 600_000 : 7_000;
            Process(task, "in", $"{number / 3 % 5}", number % 4 == 3 ? time - 9_000 : time);
            if (number % 70 == 69)
                task.Flush();
        }
        Process(task, "in", "last", time + 3_600_000);

        Assert.True(emitted.Count >= 60, $"Only {emitted.Count} windows were emitted.");
        Assert.Equal(Sorted(expected.Where(result => result.Key.Key != "last")), Sorted(emitted));

        static IEnumerable<string> Sorted(IEnumerable<KeyValuePair<Windowed<string>, long>> results) =>
            results.Select(result => result.ToString()).Order(StringComparer.Ordinal);
    }

    [Theory]
    [InlineData("tumbling")]
    [InlineData("sliding")]
    [InlineData("session")]
    public void A_resumed_task_emits_only_the_remaining_windows(string kind)
    {
        var emitted = new List<string>();
        Count(_builder.Stream<string, string>("in").GroupByKey(), kind, EmitStrategy.OnWindowClose, Grace, new())
            .ToStream()
            .ForEach((window, _) => emitted.Add(window.Key));
        using var task = BeginTask(isOnDisk: false);
        Process(task, "in", "a", 100_000);
        Process(task, "in", "b", 1_000_000);
        task.Suspend();
        task.Begin();
        Process(task, "in", "c", 2_000_000);
        Assert.Equal(["a", "b"], emitted);
    }

    [Fact]
    public void An_outer_join_emits_each_unmatched_record_of_a_backlog_once()
    {
        var emitted = new List<string>();
        _builder
            .Stream<string, string>("left")
            .OuterJoin(_builder.Stream<string, string>("right"), (left, right) => left + right, JoinWindows.OfTimeDifferenceAndGrace(Minute, Grace))
            .ForEach((key, _) => emitted.Add(key));
        using var task = BeginTask(isOnDisk: false);
        var keys = Enumerable.Range(0, 100).Select(number => $"{number}").ToList();
        for (var number = 0; number < keys.Count; number++)
            Process(task, number % 2 == 0 ? "left" : "right", keys[number], number * 100_000L);
        _now += 1_000;
        Process(task, "left", "last", 100_000_000);
        Assert.Equal(keys, emitted);
    }

    [Theory]
    [InlineData("tumbling")]
    [InlineData("sliding")]
    [InlineData("session")]
    [InlineData("join")]
    public void The_maximum_grace_period_accepts_any_late_record(string kind)
    {
        var (stream, keys) = (_builder.Stream<string, string>("in"), new List<string>());
        if (kind == "join")
            stream.Join(stream, (left, _) => left, JoinWindows.OfTimeDifferenceAndGrace(Minute, TimeSpan.MaxValue)).ForEach((key, _) => keys.Add(key));
        else
            Count(stream.GroupByKey(), kind, EmitStrategy.OnWindowUpdate, TimeSpan.MaxValue, new()).ToStream().ForEach((window, _) => keys.Add(window.Key));
        using var driver = new TopologyTestDriver(_builder.Build());
        var input = driver.CreateInputTopic<string, string>("in");
        input.PipeInput("new", "", DateTimeOffset.UnixEpoch.AddYears(50));
        input.PipeInput("late", "", DateTimeOffset.UnixEpoch.AddDays(1));
        Assert.Equal(["new", "late"], keys);
    }

    private static KTable<Windowed<string>, long> Count(
        KGroupedStream<string, string> records,
        string kind,
        EmitStrategy strategy,
        TimeSpan grace,
        Materialized<string, long> store
    ) =>
        kind switch
        {
            "tumbling" => records.WindowedBy(TimeWindows.OfSizeAndGrace(Minute, grace)).EmitStrategy(strategy).Count(store),
            "hopping" => records.WindowedBy(TimeWindows.OfSizeAndGrace(Minute, grace).AdvanceBy(TimeSpan.FromSeconds(25))).EmitStrategy(strategy).Count(store),
            "sliding" => records.WindowedBy(SlidingWindows.OfTimeDifferenceAndGrace(Minute, grace)).EmitStrategy(strategy).Count(store),
            _ => records.WindowedBy(SessionWindows.OfInactivityGapAndGrace(Minute / 2, grace)).EmitStrategy(strategy).Count(store),
        };

    private static void Process(StreamTask task, string topic, string key, long time) =>
        task.Process(new(topic, 0, 0, Encoding.UTF8.GetBytes(key), "value"u8.ToArray(), time, []));

    private StreamTask BeginTask(bool isOnDisk)
    {
        var topology = _builder.Build();
        var options = new StreamsOptions
        {
            ApplicationId = "test",
            BootstrapServers = [],
            StoreEngine = isOnDisk ? RocksDbStores.In(_folder) : null,
        };
        var task = new StreamTask(topology, topology.Whole(), 0, options, (in _) => { }, () => _now);
        task.Begin();
        return task;
    }

    private sealed class LastValues(Dictionary<Windowed<string>, long> values) : Processing.IProcessor<Windowed<string>, long, string, string>
    {
        public void Open(Processing.IProcessorContext<string, string> context) { }

        public void Process(in Processing.Record<Windowed<string>, long> record)
        {
            if (record.HasValue)
                values[record.Key] = record.Value;
            else
                values.Remove(record.Key);
        }
    }
}
