using System.Globalization;
using System.Text;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Streams.Tests;

/// <summary>The state of operators after skipped records, aggregators that change their argument, and restarts.</summary>
public sealed class OperatorStateTests : IDisposable
{
    private static readonly TimeSpan TenSeconds = TimeSpan.FromSeconds(10);

    private readonly StreamsBuilder _builder = new();
    private readonly List<string> _results = [];
    private readonly Dictionary<string, string> _table = [];
    private readonly List<string> _failed = [];
    private readonly Queue<OutputRecord> _repartitioned = new();
    private readonly MemoryStores _engine = new(TimeProvider.System);
    private Topology? _topology;
    private StreamTask? _task;
    private long _offset;

    private KStream<string, string> Left => field ??= _builder.Stream<string, string>("left");

    private KStream<string, string> Right => field ??= _builder.Stream<string, string>("right");

    private static JoinWindows Near => JoinWindows.OfTimeDifferenceWithNoGrace(TenSeconds);

    private static SessionWindows Sessions => SessionWindows.OfInactivityGapAndGrace(TenSeconds, TenSeconds);

    public void Dispose() => _task?.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unmatched_record_that_fails_is_reported_once_and_does_not_block_an_outer_join(bool failsInJoiner)
    {
        Collect(Left.LeftJoin(Right, (left, _) => failsInJoiner ? Checked(left) : left, Near).MapValues(Checked));
        Start();
        Send("left", ("1", 1), ("bad", 1), ("2", 1), ("3", 20), ("4", 40), ("5", 60));
        Assert.Equal(["1", "2", "3", "4"], _results);
        Assert.EndsWith("-changelog@-1 k=bad", Assert.Single(_failed), StringComparison.Ordinal);
    }

    [Fact]
    public void A_joiner_exception_for_one_buffered_record_does_not_drop_the_other_matches()
    {
        Collect(Left.Join(Right, (left, right) => Checked(left) + right, Near));
        Start();
        Send("left", ("bad", 1), ("1", 2));
        Send("right", ("a", 3));
        Assert.Equal(["1a"], _results);
        Assert.Single(_failed);
    }

    [Fact]
    public void A_record_whose_only_match_was_skipped_is_emitted_as_unmatched()
    {
        Collect(Left.LeftJoin(Right, (left, right) => left + Checked(right ?? "0"), Near));
        Start();
        Send("left", ("1", 1));
        Send("right", ("bad", 2));
        Send("left", ("2", 30));
        Assert.Equal(["10"], _results);
        Assert.Equal(["right@1 k=bad"], _failed);
    }

    [Fact]
    public void A_record_that_fails_after_its_grace_period_is_reported_once_and_does_not_block_the_join()
    {
        JoinWithGrace();
        Start();
        Send("left", ("1", 1), ("bad", 2), ("2", 3), ("3", 20), ("4", 40));
        Assert.Equal(["1", "2", "3"], _results);
        Assert.Equal(["left@1 k=bad"], _failed);
    }

    [Fact]
    public void FailureResponse_Fail_stops_the_task_and_reports_a_failing_buffered_record_once()
    {
        JoinWithGrace();
        Start(response: FailureResponse.Fail);
        Assert.Throws<FormatException>(() => Send("left", ("bad", 1), ("1", 20)));
        Assert.Equal(["left@0 k=bad"], _failed);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_skipped_record_leaves_its_session_intact(bool failsInAggregator, bool isCached)
    {
        var values = Serdes.From<string>(text => Encoding.UTF8.GetBytes(Checked(text)), bytes => Encoding.UTF8.GetString(bytes));
        CollectWindows(
            Left.GroupByKey()
                .WindowedBy(Sessions)
                .Aggregate(
                    () => "",
                    (_, value, all) => all + (failsInAggregator ? Checked(value) : value),
                    (_, one, other) => one + other,
                    new() { Values = values }
                )
        );
        Start(isCached);
        Send("left", ("1", 1), ("2", 2), ("bad", 3), ("3", 4));
        Assert.Equal(["1000: 123"], Rows());
        Assert.Equal(["left@2 k=bad"], _failed);
    }

    [Theory]
    [InlineData(20, 15, "10000: a b", "15001: a", "5000: b")]
    [InlineData(8, 5, "0: a b", "5001: a")]
    public void A_sliding_window_does_not_share_a_mutable_aggregate_with_its_neighbor(int first, int second, params string[] expected)
    {
        CollectWindows(
            Left.GroupByKey()
                .WindowedBy(SlidingWindows.OfTimeDifferenceAndGrace(TenSeconds, TimeSpan.FromMinutes(1)))
                .Aggregate(() => new List<string>(), Append)
                .MapValues(all => string.Join(' ', all))
        );
        Start();
        Send("left", ("a", first), ("b", second));
        Assert.Equal(expected, Rows());
    }

    [Fact]
    public void An_uncached_aggregation_forwards_the_old_value_of_a_mutable_aggregate()
    {
        CollectRows(
            Left.GroupByKey()
                .Aggregate(() => new List<string>(), Append)
                .GroupBy((key, all) => (key, all.Count))
                .Reduce((sum, count) => sum + count, (sum, count) => sum - count)
        );
        Start(isCached: false);
        Send("left", ("a", 1), ("b", 2), ("c", 3));
        Assert.Equal(["k: 3"], Rows());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_table_aggregate_stays_correct_if_one_update_of_a_row_fails_and_is_skipped(bool failsInSelector)
    {
        CollectRows(
            _builder
                .Table<string, string>("left")
                .GroupBy((key, value) => (key, failsInSelector ? Checked(value) : value))
                .Aggregate(() => 0L, (_, value, sum) => sum + Number(value), (_, value, sum) => sum - Number(value))
        );
        Start(isCached: false);
        Send("left", ("10", 1), ("bad", 2), ("5", 3));
        Assert.Equal(["k: 5"], Rows());
        Assert.Equal(2, _failed.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_final_result_that_cannot_be_deserialized_is_a_store_failure(bool isSuppressed)
    {
        var values = Serdes.From<string>(Encoding.UTF8.GetBytes, bytes => Checked(Encoding.UTF8.GetString(bytes)));
        var windows = Left.GroupByKey().WindowedBy(TimeWindows.OfSizeWithNoGrace(TenSeconds));
        if (isSuppressed)
            windows.Reduce((_, last) => last, new() { Values = values }).Suppress(Suppressed.UntilWindowCloses());
        else
            windows.EmitStrategy(EmitStrategy.OnWindowClose).Reduce((_, last) => last, new() { Values = values });
        Start(isCached: false);
        Assert.IsType<FormatException>(Assert.Throws<StateStoreException>(() => Send("left", ("bad", 1), ("1", 15))).InnerException);
        Assert.Empty(_failed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Count_after_a_table_join_counts_each_row_once_if_the_join_is_materialized_or_caching_is_disabled(bool isCached)
    {
        CollectRows(
            _builder
                .Table<string, string>("left")
                .Join(_builder.Table<string, string>("right"), (left, right) => left + right, materialized: isCached ? new() { Name = "joined" } : null)
                .GroupBy((key, value) => (key, value))
                .Count()
        );
        Start(isCached);
        Send("left", ("a", 1));
        Send("right", ("b", 1));
        Assert.Equal(["k: 1"], Rows());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_join_does_not_overwrite_restored_records_with_the_same_key_and_timestamp(bool hasGrace)
    {
        if (hasGrace)
            JoinWithGrace();
        else
            Collect(Left.Join(Right, (left, _) => left, Near));
        Start();
        Send("left", ("1", 1), ("2", 1));
        Restart();
        Send("left", ("3", 1));
        Send(hasGrace ? "left" : "right", ("4", 11));
        Assert.Equal(["1", "2", "3"], _results);
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static string Checked(string text) => Number(text).ToString(CultureInfo.InvariantCulture);

    private static List<string> Append(string key, string value, List<string> all)
    {
        all.Add(value);
        return all;
    }

    private void JoinWithGrace() =>
        Collect(
            Left.LeftJoin(
                _builder.Table<string, string>("right", materialized: new() { Name = "rows", HistoryRetention = TimeSpan.FromMinutes(10) }),
                (left, _) => Checked(left),
                "join",
                TenSeconds
            )
        );

    private void Collect(KStream<string, string> stream) => stream.ForEach((_, value) => _results.Add(value));

    private void CollectRows<T>(KTable<string, T> table) => table.ToStream().ForEach((key, value) => _table[key] = $"{value}");

    private void CollectWindows(KTable<Windowed<string>, string> table) =>
        table
            .ToStream()
            .ForEach(
                (key, value) =>
                {
                    if (value is null)
                        _table.Remove($"{key.Window.Start}");
                    else
                        _table[$"{key.Window.Start}"] = value;
                }
            );

    private List<string> Rows()
    {
        do
        {
            _task!.Flush();
        } while (Repartition());
        return [.. _table.Select(row => $"{row.Key}: {row.Value}").Order(StringComparer.Ordinal)];
    }

    private void Start(bool isCached = true, FailureResponse response = FailureResponse.Continue)
    {
        _topology ??= _builder.Build();
        var options = new StreamsOptions
        {
            ApplicationId = "test",
            BootstrapServers = [],
            EmitInterval = TimeSpan.Zero,
            CacheMaxBytes = isCached ? 1 << 20 : 0,
            StoreEngine = _engine,
            OnFailedRecord = (record, _) =>
            {
                _failed.Add($"{record.Origin.Topic}@{record.Origin.Offset} {Text(record.Key)}={Text(record.Value)}");
                return response;
            },
        };
        _task = new(_topology, _topology.Whole(), 0, options, Take, () => 0, failures: new(options, NullLogger.Instance));
        _task.Begin();

        static string Text(ReadOnlyMemory<byte>? bytes) => Encoding.UTF8.GetString(bytes.GetValueOrDefault().Span);
    }

    private void Restart()
    {
        _task!.Suspend();
        foreach (var changelog in _task.Changelogs)
            changelog.Offset = _offset;
        _task.Checkpoint(isClosing: true);
        _task.Dispose();
        Start();
    }

    private void Take(in OutputRecord record)
    {
        if (record.Changelog is null)
            _repartitioned.Enqueue(record.Copied());
    }

    private bool Repartition()
    {
        var hasRecords = _repartitioned.Count > 0;
        while (_repartitioned.TryDequeue(out var record))
            _task!.Process(new(record.Topic, 0, 0, record.Key, record.Value, record.Timestamp ?? 0, record.Headers));
        return hasRecords;
    }

    private void Send(string topic, params (string Value, int Second)[] records)
    {
        foreach (var (value, second) in records)
            _task!.Process(new(topic, 0, _offset++, "k"u8.ToArray(), Encoding.UTF8.GetBytes(value), second * 1_000L, []));
    }
}
