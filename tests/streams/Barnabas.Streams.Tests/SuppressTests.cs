using System.Text;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Streams.Tests;

/// <summary><c>Suppress</c> emits each window once, across lagging inputs, restorations and changes of the window size.</summary>
public sealed class SuppressTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly List<string> _results = [];
    private readonly List<OutputRecord> _logged = [];
    private readonly FailedRecordHandler _failures = new(Options with { DeadLetterTopic = "dead" }, NullLogger.Instance);
    private StreamsBuilder _builder = new();
    private StreamTask _task = null!;

    private static StreamsOptions Options => new() { ApplicationId = "test", BootstrapServers = [] };

    public void Dispose() => _task.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lagging_input_of_a_join_does_not_reopen_an_emitted_window(bool restarts)
    {
        Collect(Count("left").OuterJoin(Count("right"), (left, right) => $"{left}/{right}"));
        Start();
        Commit(("left", 0), ("right", 1), ("left", 60));
        if (restarts)
            Start();
        Commit(("right", 2), ("right", 61), ("left", 120));

        Assert.Equal(["0: 1/1", "60000: 1/1"], _results);
        Assert.Single(_failures.DeadLetters);

        KTable<Windowed<string>, long> Count(string topic) => Grouped(topic).WindowedBy(TimeWindows.OfSizeWithNoGrace(Minute)).Count();
    }

    [Fact]
    public void An_inner_join_waits_for_its_lagging_input()
    {
        var windows = TimeWindows.OfSizeWithNoGrace(Minute);
        Collect(Grouped("left").WindowedBy(windows).Count().Join(Grouped("right").WindowedBy(windows).Count(), (left, right) => $"{left}/{right}"));
        Start();
        Commit(("left", 0), ("left", 60));
        Commit(("right", 1));
        Commit(("right", 2), ("right", 61));

        Assert.Equal(["0: 1/2"], _results);
        Assert.Empty(_failures.DeadLetters);
    }

    [Fact]
    public void A_lagging_input_of_a_cogroup_does_not_reopen_a_closed_window()
    {
        Collect(
            Grouped("left")
                .Cogroup<string>((_, value, all) => all + value)
                .Cogroup(Grouped("right"), (_, value, all) => all + value)
                .WindowedBy(TimeWindows.OfSizeWithNoGrace(Minute))
                .Aggregate(() => "")
        );
        Start();
        Commit(("left", 0), ("right", 1));
        Commit(("left", 60), ("right", 2));

        Assert.Equal(["0: leftright"], _results);
        Assert.Single(_failures.DeadLetters);
    }

    [Fact]
    public void A_sliding_window_is_emitted_after_all_records_at_its_end()
    {
        Collect(Grouped("left").WindowedBy(SlidingWindows.OfTimeDifferenceWithNoGrace(Minute)).Count());
        Start();
        foreach (var second in (int[])[100, 100, 101])
            Commit(("left", second));

        Assert.Equal(["40000: 2"], _results);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1_000)]
    public void A_restored_buffer_has_the_latest_value_of_each_open_window(int length)
    {
        Collect(Grouped("left").WindowedBy(TimeWindows.OfSizeWithNoGrace(Minute)).Aggregate(() => "", (_, _, all) => all + new string('x', length)));
        Start();
        Commit(("left", 0));
        Commit(("left", 60));
        Commit(("left", 61));
        Start();
        Commit(("left", 120));

        Assert.Equal([$"0: {new string('x', length)}", $"60000: {new string('x', 2 * length)}"], _results);
    }

    [Fact]
    public void A_buffered_window_is_emitted_once_after_its_size_has_changed()
    {
        foreach (var minutes in (int[])[1, 2])
        {
            _builder = new();
            Collect(Grouped("left").WindowedBy(TimeWindows.OfSizeWithNoGrace(minutes * Minute)).Count());
            Start();
            Commit(("left", minutes));
        }
        Commit(("left", 70));
        Commit(("left", 120));

        Assert.Equal(["0: 3"], _results);
    }

    private KGroupedStream<string, string> Grouped(string topic) => _builder.Stream<string, string>(topic).GroupByKey();

    private void Collect<T>(KTable<Windowed<string>, T> table) =>
        table.Suppress(Suppressed.UntilWindowCloses()).ToStream().ForEach((key, value) => _results.Add($"{key.Window.Start}: {value}"));

    // A task that follows another one gets its committed marks and the records of its changelogs.
    private void Start()
    {
        var (topology, metadata) = (_builder.Build(), _task is null ? null : CommitMetadata.Write(0, _task.Marks));
        _task?.Dispose();
        _task = new(topology, topology.Whole(), 0, Options, (in record) => _logged.Add(record.Copied()), () => 0, failures: _failures);
        CommitMetadata.Read(metadata, _task);
        foreach (var record in _logged)
        {
            var store = _task.Stores.Single(one => one.Definition.Name == record.Changelog!.Store);
            if (store.Typed is IRestoredStore buffer)
                buffer.Restore(record.Key.ToArray()!, record.Value.ToArray(), 0, record.Headers);
            else
                store.Windows!.Load(record.Key.Span, record.Value, record.Timestamp!.Value);
        }
        _task.Begin();
    }

    private void Commit(params (string Topic, int Second)[] records)
    {
        foreach (var (topic, second) in records)
            _task.Process(new(topic, 0, 0, "key"u8.ToArray(), Encoding.UTF8.GetBytes(topic), second * 1_000L, []));
        _task.Flush();
    }
}
