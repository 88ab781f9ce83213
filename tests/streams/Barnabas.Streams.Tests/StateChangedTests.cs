using System.Collections.Concurrent;
using static Barnabas.Streams.KafkaStreamsState;

namespace Barnabas.Streams.Tests;

/// <summary>Calls from a handler of <see cref="KafkaStreams.StateChanged"/>.</summary>
public sealed class StateChangedTests
{
    // The imported name would refer to the namespace.
    private const KafkaStreamsState Running = KafkaStreamsState.Running;

    // Shorter than the time after which a blocked stream thread is abandoned.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    // The state whose handler disposes the instance, and the expected events.
    private static readonly (KafkaStreamsState Trigger, KafkaStreamsState[] Events)[] Lifecycles =
    [
        (NotRunning, [NotRunning]),
        (Rebalancing, [Rebalancing, PendingShutdown, NotRunning]),
        (Running, [Rebalancing, Running, PendingShutdown, NotRunning]),
        (PendingShutdown, [Rebalancing, Running, PendingShutdown, NotRunning]),
        (NotRunning, [Rebalancing, Running, PendingShutdown, NotRunning]),
        (PendingError, [Rebalancing, Running, Rebalancing, PendingError, Error]),
        (Error, [Rebalancing, Running, Rebalancing, PendingError, Error]),
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task DisposeAsync_in_a_handler_of_any_state_completes_when_the_instance_has_stopped(bool blocks)
    {
        await using var cluster = await TestBed.StartAsync([.. Lifecycles.Select((_, index) => ($"in{index}", 1))]);

        await Task.WhenAll(Lifecycles.Select((lifecycle, index) => Task.Run(() => RunAsync($"in{index}", lifecycle.Trigger, lifecycle.Events), Token)));

        async Task RunAsync(string topic, KafkaStreamsState trigger, KafkaStreamsState[] expected)
        {
            var streams = Create(cluster, topic, _ => throw new InvalidDataException());
            var events = new ConcurrentQueue<KafkaStreamsState>();
            var disposal = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
            streams.StateChanged += (_, state) => events.Enqueue(state);
            streams.StateChanged += (_, state) =>
            {
                if (state == trigger)
                    disposal.SetResult(blocks ? Block(DisposeAndCheckAsync()) : DisposeAndCheckAsync());
            };

            if (trigger == Rebalancing)
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => streams.StartAsync(Token));
            else if (expected.Contains(Running))
                await streams.StartAsync(Token);
            if (trigger != Running && expected.Contains(Running))
                await TestBed.WaitUntilRunningAsync(streams);
            if (expected.Contains(Error))
                await cluster.WriteAsync(topic, ("key", "fails"));
            else if (trigger is PendingShutdown or NotRunning)
                await streams.DisposeAsync();

            await disposal.Task.Unwrap().WaitAsync(Token);
            Assert.Equal(expected.Contains(Error), await Record.ExceptionAsync(() => streams.Completion.WaitAsync(Token)) is not null);
            Assert.Equal(expected, events);

            async Task DisposeAndCheckAsync()
            {
                await streams.DisposeAsync();
                Assert.Equal(expected[^1], streams.State);
                Assert.Equal(!blocks, streams.Completion.IsCompleted);
            }
        }
    }

    [Fact]
    public async Task A_handler_that_blocks_on_DisposeAsync_waits_for_the_last_commit()
    {
        await using var cluster = await TestBed.StartAsync(("in", 2));
        var processed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var streams = Create(cluster, "in", _ => processed.TrySetResult());
        await streams.StartAsync(Token);
        await cluster.WriteAsync("in", ("key", "first"));
        await processed.Task.WaitAsync(Token);
        var disposal = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        streams.StateChanged += (_, state) =>
        {
            if (state == PendingShutdown)
                disposal.SetResult(Block(streams.DisposeAsync().AsTask()));
        };

        await streams.DisposeAsync();
        await disposal.Task.Unwrap();

        var next = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var restarted = Create(cluster, "in", value => next.TrySetResult(value));
        await restarted.StartAsync(Token);
        await cluster.WriteAsync("in", ("key", "second"));
        Assert.Equal("second", await next.Task.WaitAsync(Token));
    }

    [Fact]
    public async Task An_exception_of_a_handler_fails_the_instance()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1));
        await using var streams = Create(cluster, "in", _ => { });
        streams.StateChanged += (_, state) =>
        {
            if (state == Running)
                throw new InvalidDataException();
        };

        await Assert.ThrowsAsync<InvalidDataException>(() => streams.RunAsync(Token));
    }

    private static Task Block(Task task) =>
        Task.WaitAny([task], WaitTimeout) == 0 ? task : Task.FromException(new TimeoutException("DisposeAsync did not complete."));

    private static KafkaStreams Create(TestBed cluster, string topic, Action<string> process)
    {
        var builder = new StreamsBuilder();
        builder.Stream<string, string>(topic).ForEach((_, value) => process(value));
        var options = new StreamsOptions
        {
            ApplicationId = $"{topic}-reader",
            BootstrapServers = [cluster.Bootstrap],
            CommitInterval = TimeSpan.FromMinutes(10),
        };
        return new(builder.Build(), options, new TestLog().Environment);
    }
}
