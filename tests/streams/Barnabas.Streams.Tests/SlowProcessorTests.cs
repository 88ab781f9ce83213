using Barnabas.Protocol;
using Barnabas.Streams.Processing;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Commits, punctuation and shutdown do not wait for a slow processor to work off its backlog.</summary>
public sealed class SlowProcessorTests
{
    [Theory]
    [LongScenarioData(ProcessingGuarantee.AtLeastOnce)]
    [InlineData(ProcessingGuarantee.ExactlyOnceV2)]
    public async Task All_partitions_commit_and_punctuate_in_the_middle_of_a_backlog(ProcessingGuarantee guarantee)
    {
        await using var cluster = await TestBed.StartAsync(("in", 2), ("out", 1));
        await cluster.WriteAsync("in", [.. Enumerable.Range(0, 1500).Select(number => ((string?)$"{number}", "x"))]);
        using var released = new ManualResetEventSlim();
        await using var streams = await cluster.RunAsync(
            "slow",
            builder => builder.Stream<string, string>("in").Process(() => new Slow(released)).To("out"),
            options => options with { ProcessingGuarantee = guarantee }
        );
        await cluster.ReadUntilAsync("out", ("0_0", "tick"), ("0_1", "tick"));
        await Wait.UntilAsync(async () =>
            (await cluster.Admin.ListGroupOffsetsAsync(new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { ["slow"] = null }))["slow"]
                .Value.Values.Count(committed => committed?.Offset is > 0 and < Slow.Midway) == 2
        );
        released.Set();
    }

    [Fact]
    public Task Slow_processing_downstream_of_a_cache_is_split_into_transactions_that_do_not_time_out() =>
        Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var (builder, calls) = (new StreamsBuilder(), 0);
            builder
                .Stream<string, string>("in")
                .GroupByKey()
                .Count()
                .ToStream()
                .Peek(
                    async (_, _) =>
                    {
                        calls++;
                        await Task.Delay(TimeSpan.FromMilliseconds(100), world.Time);
                    }
                )
                .To("out");
            await world.ProduceAsync(Enumerable.Range(0, 200).Select(number => ($"{number}", "x")));
            await using var streams = await world.StartAsync(builder, options => options with { ProcessingGuarantee = ProcessingGuarantee.ExactlyOnceV2 });
            Assert.All(await world.ReadUntilAsync<long>(read => read.Count == 200), count => Assert.Equal(1, count.Value));
            Assert.InRange(calls, 200, 400);
        });

    [Fact]
    public Task A_record_that_always_outlasts_its_transaction_fails_the_application() => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var builder = new StreamsBuilder();
            var input = builder.Stream<string, string>("in");
            input.To("out");
            input.ForEachAsync((_, _, token) => Task.Delay(TimeSpan.FromSeconds(15), world.Time, token));
            await world.ProduceAsync([("key", "value")]);
            await using var streams = await world.StartAsync(builder, options =>
                options with
                {
                    ProcessingGuarantee = ProcessingGuarantee.ExactlyOnceV2,
                    TaskTimeout = TimeSpan.FromSeconds(20),
                }
            );
            await Assert.ThrowsAnyAsync<KafkaException>(() => streams.Completion);
        });

    [Fact]
    public async Task DisposeAsync_returns_while_a_processor_is_blocked()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1));
        await cluster.WriteAsync("in", ("key", "value"));
        var (entered, released) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        var builder = new StreamsBuilder();
        builder
            .Stream<string, string>("in")
            .ForEach(
                (_, _) =>
                {
                    entered.TrySetResult();
                    released.Task.Wait();
                }
            );
        // No test log: the abandoned thread outlives the test.
        var streams = new KafkaStreams(
            builder.Build(),
            new()
            {
                ApplicationId = "blocked",
                BootstrapServers = [cluster.Bootstrap],
                CloseTimeout = TimeSpan.Zero,
            }
        );
        await streams.StartAsync(TestContext.Current.CancellationToken);
        await entered.Task;
        await streams.DisposeAsync();
        released.SetResult();
        Assert.Equal(KafkaStreamsState.NotRunning, streams.State);
    }

    /// <summary>Blocks for each record until it is released, and reports punctuations that come in the first part of its backlog.</summary>
    private sealed class Slow(ManualResetEventSlim released) : IProcessor<string, string, string, string>
    {
        public const int Midway = 600;

        private int _seen;

        public void Open(IProcessorContext<string, string> context) => context.Schedule(TimeSpan.FromMilliseconds(200), PunctuationType.WallClockTime, now =>
            {
                if (_seen is > 0 and < Midway)
                    context.Forward(new(context.TaskId, "tick", now));
            });

        public void Process(in Record<string, string> record)
        {
            released.Wait(30, CancellationToken.None);
            _seen++;
        }
    }
}
