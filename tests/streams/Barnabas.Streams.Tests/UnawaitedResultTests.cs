using Barnabas.Client.Serialization;
using Barnabas.Streams.Processing;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

public sealed class UnawaitedResultTests
{
    private readonly StreamsBuilder _builder = new();

    [Fact]
    public void The_check_for_Native_AOT_rejects_a_call_that_leaves_an_async_void_function_running()
    {
        var check = AsyncLambdas.CheckEachCall<Task>(async task => await task, "ForEach");
        check(Task.CompletedTask);

        Assert.True(FailedRecordHandler.IsFatal(Assert.Throws<TopologyException>(() => check(new TaskCompletionSource().Task))));
    }

    [Fact]
    public void Results_that_would_not_be_awaited_are_rejected_when_the_topology_is_built()
    {
        var stream = _builder.Stream<string, string>("in");
        AssertRejected("ConfiguredTaskAwaitable", () => stream.ForEach((_, _) => Task.CompletedTask.ConfigureAwait(false)));
        AssertRejected("ConfiguredTaskAwaitable", () => stream.Peek((_, value) => CallAsync(value).ConfigureAwait(false)));
        AssertRejected("ConfiguredValueTaskAwaitable", () => stream.ForEach((_, value) => ValueTask.FromResult(value).ConfigureAwait(false)));
        AssertRejected("YieldAwaitable", () => stream.ForEach((_, _) => Task.Yield()));
        AssertRejected("Task", () => stream.ForEach((_, value) => value.Split(' ').Select(CallAsync).ToArray()));
        AssertRejected("ConfiguredTaskAwaitable", () => stream.MapValues(value => CallAsync(value).ConfigureAwait(false)));
        AssertRejected("Task", () => stream.MapValues(value => value.Split(' ').Select(async word => await CallAsync(word)).ToList()));
        AssertRejected("Task", () => stream.MapValues(value => new { value, Result = CallAsync(value) }));
        AssertRejected("Task", () => stream.SelectKey((key, value) => (key, CallAsync(value))));
        AssertRejected("IAsyncEnumerable", () => stream.MapValues(value => value.ToAsyncEnumerable()));
        AssertRejected("Task", () => _builder.Table<string, string>("rows").MapValues(value => new[] { CallAsync(value) }));

        static void AssertRejected(string type, Action build) => Assert.Contains($"cannot await the {type} ", Assert.Throws<TopologyException>(build).Message);
    }

    [Fact]
    public void ForEach_and_Peek_await_returned_tasks_and_ignore_other_return_values()
    {
        var (stream, seen, count) = (_builder.Stream<string, string>("in"), new HashSet<string>(), 0);
        stream
            .Peek((_, _) => count++)
            .Peek((_, value) => value.AsSpan())
            .Peek((_, value) => ValueTask.FromResult(seen.Add(value + "1")))
            .Peek(async (_, value) => seen.Add(await CallAsync(value + "2").ConfigureAwait(false)))
            .ForEach((_, value) => seen.Add(value + "3"));
        using var driver = new TopologyTestDriver(_builder.Build());
        driver.CreateInputTopic<string, string>("in").PipeInput("k", "v");
        Assert.Equal(1, count);
        Assert.Equal(["v1", "v2", "v3"], seen.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_task_in_a_property_is_not_written_as_JSON()
    {
        _builder.Stream<string, string>("in").MapValues(value => new Enriched(CallAsync(value))).To("out");
        using var driver = new TopologyTestDriver(_builder.Build());
        var input = driver.CreateInputTopic<string, string>("in");
        Assert.Contains("contains a task", Assert.Throws<SerializationException>(() => input.PipeInput("k", "v")).Message);
    }

    [Fact]
    public void Schedule_rejects_a_punctuator_that_returns_a_task_and_runs_one_that_returns_a_number()
    {
        var processor = new Scheduler();
        _builder.Stream<string, string>("in").Process(() => processor);
        using var driver = new TopologyTestDriver(_builder.Build());
        driver.AdvanceWallClockTime(TimeSpan.FromSeconds(1));
        Assert.Equal(1, processor.Ticks);
    }

    private static Task<string> CallAsync(string value) => Task.FromResult(value);

    private sealed record Enriched(Task<string> Result);

    private sealed class Scheduler : IProcessor<string, string, string, string>
    {
        public int Ticks { get; private set; }

        public void Open(IProcessorContext<string, string> context)
        {
            Assert.Throws<TopologyException>(() => context.Schedule(TimeSpan.FromSeconds(1), PunctuationType.WallClockTime, _ => CallAsync("")));
            context.Schedule(TimeSpan.FromSeconds(1), PunctuationType.WallClockTime, _ => Ticks++);
        }

        public void Process(in Record<string, string> record) { }
    }
}
