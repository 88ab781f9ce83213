using System.Text;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.Tests;

/// <summary>A task between two commits. The test driver cannot show that state, because it flushes after each record.</summary>
public sealed class StreamTaskTests
{
    private readonly StreamsBuilder _builder = new();
    private readonly List<string> _writtenTopics = [];
    private readonly TaskCompletionSource _release = new();
    private long _now;

    [Fact]
    public async Task Suppress_requests_a_commit_and_writes_no_tombstone_while_results_are_in_an_async_call()
    {
        _builder
            .Table<string, string>(
                "in",
                materialized: new()
                {
                    Name = "rows",
                    IsCached = false,
                    IsLogged = false,
                }
            )
            .Suppress(Suppressed.UntilTimeLimit(TimeSpan.Zero, BufferConfig.Unbounded))
            .ToStream()
            .ForEachAsync((_, _) => _release.Task);
        using var task = NewTask();
        task.Begin();
        for (var key = 0; key < 4_096; key++)
            Process(task, "in", $"{key}", 0);
        task.Flush();
        Assert.True(task.WantsCommit);
        Assert.Empty(_writtenTopics);

        await FinishCallsAsync(task);
        task.Flush();
        Assert.Equal((false, 4_096), (task.WantsCommit, _writtenTopics.Count));
    }

    [Fact]
    public void Each_input_of_a_windowed_cogroup_restores_its_own_stream_time()
    {
        var seen = new List<string>();
        _builder
            .Stream<string, string>("ahead")
            .GroupByKey()
            .Cogroup<long>((key, _, count) => Count(key, count))
            .Cogroup(_builder.Stream<string, string>("behind").GroupByKey(), (key, _, count) => Count(key, count))
            .WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromSeconds(1)))
            .Aggregate(() => 0);
        using var first = NewTask();
        first.Begin();
        Process(first, "ahead", "a", 9_000);
        Process(first, "behind", "b", 1_000);

        using var second = NewTask();
        CommitMetadata.Read(CommitMetadata.Write(9_000, first.Marks), second);
        second.Begin();
        Process(second, "ahead", "late", 2_000);
        Process(second, "behind", "on time", 2_000);
        Assert.Equal(["a", "b", "on time"], seen);

        long Count(string key, long count)
        {
            seen.Add(key);
            return count + 1;
        }
    }

    [Fact]
    public async Task A_wall_clock_punctuator_waits_while_an_async_operator_is_overloaded()
    {
        var ticker = new Ticker(forwardsFromClose: false);
        _builder.Stream<string, string>("in").Process(() => ticker).ForEachAsync((_, _) => _release.Task, maxConcurrency: 2);
        using var task = NewTask();
        task.Begin();
        for (_now = 1; _now <= 20; _now++)
            task.PunctuateByClock();
        Assert.Equal(5, ticker.Ticks);

        await FinishCallsAsync(task);
        task.PunctuateByClock();
        Assert.Equal(6, ticker.Ticks);
    }

    [Fact]
    public void Forwarding_to_an_async_operator_from_Close_fails_the_commit_even_if_the_processor_catches_the_exception()
    {
        _builder.Stream<string, string>("in").Process(() => new Ticker(forwardsFromClose: true)).ForEachAsync((_, _) => Task.CompletedTask);
        using var task = NewTask();
        task.Begin();
        task.Suspend();
        Assert.Contains("from Open or Close", Assert.Throws<InvalidOperationException>(task.Flush).Message, StringComparison.Ordinal);
    }

    private static void Process(StreamTask task, string topic, string key, long timestamp) =>
        task.Process(new(topic, 0, 0, Encoding.UTF8.GetBytes(key), "value"u8.ToArray(), timestamp, []));

    private StreamTask NewTask()
    {
        var topology = _builder.Build();
        var options = new StreamsOptions { ApplicationId = "test", BootstrapServers = [] };
        return new(topology, topology.Whole(), 0, options, (in record) => _writtenTopics.Add(record.Topic), () => _now);
    }

    private async Task FinishCallsAsync(StreamTask task)
    {
        _release.SetResult();
        while (task.HasAsyncCalls)
            if (!task.ResumeAsyncCalls())
                await Task.Yield();
    }

    private sealed class Ticker(bool forwardsFromClose) : IProcessor<string, string, string, string>
    {
        private IProcessorContext<string, string> _context = null!;

        public int Ticks { get; private set; }

        public void Open(IProcessorContext<string, string> context)
        {
            _context = context;
            context.Schedule(TimeSpan.FromMilliseconds(1), PunctuationType.WallClockTime, time => context.Forward(new($"{++Ticks}", "tick", time)));
        }

        public void Process(in Record<string, string> record) => _context.Forward(record);

        public void Close()
        {
            if (forwardsFromClose)
                Assert.Throws<InvalidOperationException>(() => _context.Forward(new("key", "last", 0)));
        }
    }
}
