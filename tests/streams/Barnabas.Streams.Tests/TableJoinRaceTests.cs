using System.Text;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Tests;

/// <summary>Joins and aggregations with several changes between two commits. The test driver cannot show that, because it flushes after each record.</summary>
public sealed class TableJoinRaceTests : IDisposable
{
    private readonly StreamsBuilder _builder = new();
    private readonly Queue<OutputRecord> _inFlight = [];
    private readonly Dictionary<string, string> _results = [];
    private StreamTask _task = null!;
    private int _padding;
    private bool _isSerdeUnstable;
    private bool _variesWithEachCommit;

    [Theory]
    [InlineData("left", "right")]
    [InlineData("right", "left")]
    public void An_outer_join_of_windowed_tables_has_both_sides_after_a_backlog(string first, string second)
    {
        var (one, other) = (Count(first), Count(second));
        one.OuterJoin(other, (x, y) => $"{x}/{y}").ToStream().ForEach((key, value) => _results[$"{key.Window.Start}"] = value);
        Begin();
        for (var minute = 0; minute < 30; minute++)
            foreach (var topic in new[] { "left", "right" })
                Process(topic, "key", "value", 1_800_000_000_000 + minute * 60_000);
        _task.Flush();

        Assert.Equal(Enumerable.Repeat("1/1", 30), _results.Values);
        Assert.All(_task.Stores, store => Assert.InRange(store.CachedWindows!.Count, 1, 3));

        KTable<Windowed<string>, long> Count(string topic) =>
            _builder
                .Stream<string, string>(topic)
                .GroupByKey()
                .WindowedBy(TimeWindows.OfSizeAndGrace(TimeSpan.FromSeconds(60), TimeSpan.FromSeconds(10)))
                .Count();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_inner_join_emits_one_tombstone_if_both_rows_are_deleted_before_a_commit(bool isDerived)
    {
        var emitted = new List<string?>();
        var (left, right) = (_builder.Table<string, string>("left"), _builder.Table<string, string>("right"));
        left.Join(isDerived ? right.MapValues(value => value) : right, (x, y) => x + y).ToStream().ForEach((_, value) => emitted.Add(value));
        Begin();
        Commit(("left", "joined", "L"), ("left", "unmatched", "L"));
        Commit(("right", "joined", "R"));
        Commit(("left", "joined", null), ("right", "joined", null), ("left", "unmatched", null));

        Assert.Equal(["LR", null], emitted);

        void Commit(params (string Topic, string Key, string? Value)[] records)
        {
            foreach (var (topic, key, value) in records)
                Process(topic, key, value);
            _task.Flush();
        }
    }

    [Fact]
    public void GroupBy_after_a_join_counts_a_row_once_if_both_sides_change_before_a_commit()
    {
        _builder
            .Table<string, string>("left")
            .Join(_builder.Table<string, string>("right"), (x, y) => x + y)
            .GroupBy((_, value) => ("all", value))
            .Count()
            .ToStream()
            .ForEach((key, count) => _results[key] = $"{count}");
        Begin();
        foreach (var value in new[] { "a", "b" })
        {
            Process("left", "key", value);
            Process("right", "key", value);
            Settle();
            Assert.Equal("1", _results["all"]);
        }
    }

    [Fact]
    public void A_filter_after_a_join_deletes_a_row_if_both_sides_change_before_a_commit()
    {
        var emitted = new List<string?>();
        _builder
            .Table<string, string>("left")
            .Join(_builder.Table<string, string>("right"), (x, y) => x + y)
            .Filter((_, value) => value == "aa")
            .ToStream()
            .ForEach((_, value) => emitted.Add(value));
        Begin();
        foreach (var value in new[] { "a", "b" })
        {
            Process("left", "key", value);
            Process("right", "key", value);
            Settle();
        }

        Assert.Equal(["aa", null], emitted);
    }

    [Fact]
    public void A_join_of_two_views_of_one_table_emits_one_result_for_each_change()
    {
        var emitted = new List<string?>();
        var table = _builder.Table<string, string>("left");
        table.Join(table.MapValues(value => value + "'"), (x, y) => x + y).ToStream().ForEach((_, value) => emitted.Add(value));
        Begin(isCaching: false);
        foreach (var value in new[] { "a", "b", null })
            Process("left", "key", value);

        Assert.Equal(["aa'", "bb'", null], emitted);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_join_of_final_window_results_counts_each_window_once(bool isSuppressed, bool isCaching)
    {
        Count("left")
            .Join(Count("right"), (x, y) => 10 * x + y)
            .GroupBy((_, value) => ($"{value}", value))
            .Count()
            .ToStream()
            .ForEach((key, count) => _results[key] = $"{count}");
        Begin(isCaching);
        for (var window = 0; window < 6; window++)
        {
            foreach (var topic in new[] { "left", "right", "right" })
                Process(topic, "key", "value", window * 600_000);
            Settle();
        }

        Assert.Equal([KeyValuePair.Create("12", "5")], _results);

        KTable<Windowed<string>, long> Count(string topic)
        {
            var windowed = _builder.Stream<string, string>(topic).GroupByKey().WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1)));
            return isSuppressed ? windowed.Count().Suppress(Suppressed.UntilWindowCloses()) : windowed.EmitStrategy(EmitStrategy.OnWindowClose).Count();
        }
    }

    [Fact]
    public void A_join_of_windowed_tables_finds_the_windows_that_a_store_on_disk_held_before_a_restart()
    {
        var directory = Directory.CreateTempSubdirectory("barnabas-streams-");
        Count("left").Join(Count("right"), (x, y) => $"{x}/{y}").ToStream().ForEach((key, value) => _results[$"{key.Window.Start}"] = value);
        foreach (var topic in new[] { "left", "right" })
        {
            Begin(engine: RocksDbStores.In(directory.FullName));
            using var task = _task;
            for (var minute = 0; minute < 10; minute++)
                Process(topic, "key", "value", minute * 60_000);
            task.Flush();
        }
        directory.Delete(recursive: true);

        Assert.Equal(Enumerable.Repeat("1/1", 10), _results.Values);

        KTable<Windowed<string>, long> Count(string topic) =>
            _builder
                .Stream<string, string>(topic)
                .GroupByKey()
                .WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1)))
                .Count(new() { IsLogged = false });
    }

    [Fact]
    public void A_join_of_windowed_tables_limits_the_windows_held_for_an_idle_side_and_drops_updates_of_deleted_windows()
    {
        Count("left").OuterJoin(Count("right"), (x, y) => $"{x}/{y}").ToStream().ForEach((key, value) => _results[$"{key.Key}@{key.Window.Start}"] = value);
        Begin(isCaching: false);
        for (var record = 0; record < 50_000; record++)
            Process("left", $"{record % 1_000}", "value", record / 1_000 * 60_000L);
        Process("right", "0", "value");
        Process("right", "0", "value", 47 * 60_000);

        Assert.Equal(("1/0", "1/1"), (_results["0@0"], _results["0@2820000"]));
        Assert.All(_task.Stores, store => Assert.InRange(store.Windows!.Count, 1, 26_000));

        KTable<Windowed<string>, long> Count(string topic) =>
            _builder.Stream<string, string>(topic).GroupByKey().WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1))).Count();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stream_join_after_Suppress_sees_only_emitted_aggregates(bool isCaching)
    {
        var counts = _builder
            .Stream<string, string>("right")
            .GroupByKey()
            .Count()
            .Suppress(Suppressed.UntilTimeLimit(TimeSpan.FromSeconds(1), BufferConfig.Unbounded));
        _builder.Stream<string, string>("left").Join(counts, (_, count) => $"{count}").ForEach((key, count) => _results[key] = count);
        Begin(isCaching);
        Process("right", "key", "value");
        Process("left", "key", "value");
        Assert.Empty(_results);

        Process("right", "other", "value", 1_000);
        Settle();
        Process("left", "key", "value", 1_000);
        Assert.Equal("1", _results["key"]);
    }

    [Fact]
    public void Suppress_after_a_join_of_windowed_tables_emits_one_final_result_for_each_window()
    {
        var emitted = new List<string>();
        Count("left")
            .LeftJoin(Count("right"), (x, y) => $"{x}/{y}")
            .Suppress(Suppressed.UntilWindowCloses())
            .ToStream()
            .ForEach((_, value) => emitted.Add(value));
        Begin();
        for (var minute = 0; minute < 5; minute++)
            foreach (var topic in new[] { "left", "right" })
                Process(topic, "key", "value", minute * 60_000);
        _task.Flush();

        Assert.Equal(Enumerable.Repeat("1/1", 4), emitted);

        KTable<Windowed<string>, long> Count(string topic) =>
            _builder.Stream<string, string>(topic).GroupByKey().WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1))).Count();
    }

    [Fact]
    public void GroupBy_after_Suppress_subtracts_only_values_that_were_emitted()
    {
        _builder
            .Stream<string, string>("left")
            .GroupByKey()
            .WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1)))
            .Count()
            .Suppress(Suppressed.UntilWindowCloses())
            .GroupBy((key, count) => (key.Key, count))
            .Reduce((x, y) => x + y, (x, y) => x - y)
            .ToStream()
            .ForEach((key, sum) => _results[key] = $"{sum}");
        Begin();
        for (var record = 0; record < 10; record++)
        {
            Process("left", "key", "value", record / 3 * 60_000);
            Settle();
        }

        Assert.Equal("9", _results["key"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lagging_input_of_a_cogroup_does_not_overwrite_an_expired_window(bool isCaching)
    {
        _builder
            .Stream<string, string>("left")
            .GroupByKey()
            .Cogroup<string>((_, value, all) => all + value)
            .Cogroup(_builder.Stream<string, string>("right").GroupByKey(), (_, value, all) => all + value)
            .WindowedBy(TimeWindows.OfSizeAndGrace(TimeSpan.FromSeconds(60), TimeSpan.FromSeconds(10)))
            .Aggregate(() => "")
            .ToStream()
            .ForEach((key, all) => _results[$"{key.Window.Start}"] = all);
        Begin(isCaching);
        foreach (var (topic, time) in new[] { ("left", 0), ("right", 0), ("left", 300_000), ("right", 1_000), ("right", 300_000) })
        {
            Process(topic, "key", topic[..1], time);
            _task.Flush();
        }

        Assert.Equal(("lr", "lr"), (_results["0"], _results["300000"]));
    }

    // A left value is its foreign key and a version. Null deletes the row, and "-" has no foreign key.
    [Theory]
    [InlineData("x1", "x2", null)]
    [InlineData(null, "x2", null)]
    [InlineData("-1", "-2", null)]
    [InlineData("-1", null, null)]
    [InlineData("x1", "b2", "b2+B")]
    public void An_inner_foreign_key_join_is_correct_if_the_left_row_changes_while_a_tombstone_is_in_flight(string? first, string? second, string? expected)
    {
        BeginJoined(isDerived: false, isCaching: false);
        Process("left", "row", first);
        Process("left", "row", second);
        Settle();
        Assert.Equal(expected, _results.GetValueOrDefault("row"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_inner_foreign_key_join_deletes_its_result_if_the_right_row_is_deleted_while_the_left_row_changes(bool isCaching)
    {
        BeginJoined(isDerived: false, isCaching);
        Process("right", "a", null);
        Process("left", "row", "a1");
        Settle();
        Assert.Empty(_results);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_foreign_key_join_emits_right_side_updates_after_the_serialized_form_of_the_left_row_changes(bool isDerived)
    {
        BeginJoined(isDerived, isCaching: true);
        _padding++;
        Process("right", "a", "new");
        Settle();
        Assert.Equal("a0+new", _results["row"]);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_foreign_key_join_matches_the_reference_computation_if_the_bytes_of_a_left_row_vary(bool isDerived, bool variesSlowly)
    {
        var (lefts, rights) = (new Dictionary<string, string?> { ["row"] = "a0" }, new Dictionary<string, string?> { ["a"] = "A", ["b"] = "B" });
        BeginJoined(isDerived, isCaching: true);
        (_isSerdeUnstable, _variesWithEachCommit) = (!variesSlowly, variesSlowly);
        foreach (var seed in TestSeeds.Range(50))
        {
            var random = new Random(seed);
            for (var step = 0; step < 8; step++)
            {
                var (row, foreignKey, isDeleted) = ($"row{random.Next(2)}", $"{"abc-"[random.Next(4)]}", random.Next(4) == 0);
                if (random.Next(2) == 0)
                    Process("left", row, lefts[row] = isDeleted ? null : $"{foreignKey}{step}");
                else if (foreignKey != "-")
                    Process("right", foreignKey, rights[foreignKey] = isDeleted ? null : $"R{step}");
                if (random.Next(2) == 0)
                    _task.Flush();
                if (random.Next(2) == 0)
                    DeliverInFlight();
            }
            Settle();

            var matched = lefts.Where(left => left.Value is not null && rights.GetValueOrDefault(left.Value[..1]) is not null);
            var expected = matched.ToDictionary(left => left.Key, left => $"{left.Value}+{rights[left.Value![..1]]}");
            Assert.True(_inFlight.Count == 0 && expected.ToHashSet().SetEquals(_results), $"Seed {seed}: {string.Join(' ', _results)}");
        }
    }

    [Fact]
    public void A_foreign_key_join_fails_if_the_foreign_key_of_an_unchanged_row_varies()
    {
        var left = _builder.Table<string, string>("left").MapValues(_ => $"{++_padding}");
        left.LeftJoin(_builder.Table<string, string>("right"), value => value, (x, y) => x + y).ToStream().To("out");
        Begin();
        Process("left", "row", "value");

        Assert.Contains("must depend only on the row", Assert.Throws<InvalidOperationException>(Settle).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("D", "c0+D")]
    public void A_foreign_key_join_follows_a_right_row_that_is_created_and_changed_within_one_commit(string? latest, string? expected)
    {
        BeginJoined(isDerived: false, isCaching: true);
        Process("left", "new", "c0");
        _task.Flush();
        Process("right", "c", "C");
        DeliverInFlight();
        Process("right", "c", latest);
        Settle();
        Assert.Equal(expected, _results.GetValueOrDefault("new"));
    }

    public void Dispose() => _task?.Dispose();

    private void BeginJoined(bool isDerived, bool isCaching)
    {
        var padded = Serdes.From<string>(
            value => Encoding.UTF8.GetBytes(value + new string(' ', _isSerdeUnstable ? ++_padding : _padding)),
            data => Encoding.UTF8.GetString(data).Trim()
        );
        var left = _builder.Table<string, string>("left", new() { Values = padded });
        if (isDerived)
            left = left.Filter((_, _) => true);
        left.Join(_builder.Table<string, string>("right"), value => value[0] == '-' ? null : value[..1], (x, y) => $"{x}+{y}")
            .ToStream()
            .ForEach(
                (key, value) =>
                {
                    if (value is null)
                        _results.Remove(key);
                    else
                        _results[key] = value;
                }
            );
        Begin(isCaching);
        Process("right", "a", "A");
        Process("right", "b", "B");
        Process("left", "row", "a0");
        Settle();
        Assert.Equal("a0+A", _results["row"]);
    }

    private void Begin(bool isCaching = true, StoreEngine? engine = null)
    {
        var topology = _builder.Build();
        var options = new StreamsOptions
        {
            ApplicationId = "test",
            BootstrapServers = [],
            CacheMaxBytes = isCaching ? 1_000_000 : 0,
            StoreEngine = engine,
        };
        _task = new(topology, topology.Whole(), 0, options, Send, () => 0);
        _task.Begin();

        void Send(in OutputRecord record)
        {
            if (_task.Reads(record.Topic))
                _inFlight.Enqueue(record.Copied());
        }
    }

    private void Process(string topic, string key, string? value, long timestamp = 0) =>
        _task.Process(new(topic, 0, 0, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value), timestamp, []));

    private void DeliverInFlight()
    {
        while (_inFlight.TryDequeue(out var record))
            _task.Process(new(record.Topic, 0, 0, record.Key, record.Value, record.Timestamp ?? 0, record.Headers));
    }

    private void Settle()
    {
        for (var commits = 0; commits < 5; commits++)
        {
            _padding += _variesWithEachCommit ? 1 : 0;
            DeliverInFlight();
            _task.Flush();
        }
    }
}
