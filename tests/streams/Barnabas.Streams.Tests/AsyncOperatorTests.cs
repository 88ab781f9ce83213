using System.Globalization;
using System.Text;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>Asynchronous operators, and asynchronous functions passed to synchronous ones.</summary>
public sealed class AsyncOperatorTests
{
    private readonly StreamsBuilder _builder = new();

    private KStream<string, string> Input => _builder.Stream<string, string>("in");

    [Fact]
    public void TopologyTestDriver_awaits_async_operators_upstream_and_downstream_of_a_cached_store()
    {
        Input
            .FlatMapValuesAsync(line => LaterAsync<IEnumerable<string>>(line.Split(' ')))
            .MapAsync((_, word) => LaterAsync((word, word)))
            .GroupByKey()
            .Count()
            .ToStream()
            .FlatMapAsync((word, count) => LaterAsync(Enumerable.Repeat((word, count), 1)))
            .MapValuesAsync(count => LaterAsync(10 * count))
            .To("out");
        using var driver = Pipe("a b a");
        Assert.Equal([("a", 10), ("b", 10), ("a", 20)], driver.CreateOutputTopic<string, long>("out").ReadRecords().Select(one => (one.Key, one.Value)));
    }

    [Fact]
    public void ForEach_and_Peek_await_async_lambdas_and_returned_tasks()
    {
        var seen = new List<string>();
        Input
            .Peek(async (_, value) => seen.Add(await LaterAsync(value)))
            .Peek((_, value) => new ValueTask<int>(AddAsync(value)))
            .Peek((_, value) => new ValueTask(AddAsync(value)))
            .ForEach((_, value) => AddAsync(value));
        using var driver = Pipe("x");
        Assert.Equal(["x", "x", "x", "x"], seen);

        async Task<int> AddAsync(string value)
        {
            seen.Add(await LaterAsync(value));
            return seen.Count;
        }
    }

    [Fact]
    public void Synchronous_operators_reject_functions_that_they_cannot_await()
    {
        var input = Input;
        Action<string, string> asyncVoid = async (_, value) => await LaterAsync(value);
        Assert.All<Action>(
            [
                () => input.MapValues(async value => await LaterAsync(value)),
                () => input.Map((key, value) => (key, new ValueTask<string>(value))),
                () => input.SelectKey((key, _) => LaterAsync(key)),
                () => input.ToTable().MapValues(value => LaterAsync(value)),
                () => input.ForEach(asyncVoid),
            ],
            define => Assert.Contains("MapValuesAsync", Assert.Throws<TopologyException>(define).Message, StringComparison.Ordinal)
        );
    }

    [Fact]
    public Task Async_calls_respect_maxConcurrency_and_run_sequentially_for_keys_with_equal_bytes() => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var (inFlight, peak, done) = (new HashSet<string>(), 0, new List<int>());
            _builder
                .Stream<byte[], string>("in")
                .MapValuesAsync(
                    async (key, value, token) =>
                    {
                        Assert.True(inFlight.Add(Encoding.UTF8.GetString(key)));
                        peak = Math.Max(peak, inFlight.Count);
                        await Task.Delay(TimeSpan.FromMilliseconds(world.Random.Next(5, 30)), world.Time, token);
                        inFlight.Remove(Encoding.UTF8.GetString(key));
                        return int.Parse(value, CultureInfo.InvariantCulture);
                    },
                    maxConcurrency: 4
                )
                .ForEach((_, number) => done.Add(number));
            await world.ProduceAsync(Enumerable.Range(0, 200).Select(number => ($"key {world.Random.Next(12)}", $"{number}")));
            await using var streams = await world.StartAsync(_builder);
            await world.WaitUntilAsync(() => done.Count == 200, TimeSpan.FromMinutes(1));
            Assert.Equal(Enumerable.Range(0, 200), done);
            Assert.Equal(4, peak);
        });

    [Fact]
    public Task A_shutdown_commits_exactly_the_records_whose_calls_have_completed() => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var saved = new List<string>();
            Input.ForEachAsync(
                async (_, value, token) =>
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(100), world.Time, token);
                    saved.Add(value);
                }
            );
            await world.ProduceAsync(Enumerable.Range(0, 100).Select(number => ("key", $"{number}")));
            await using (await world.StartAsync(_builder))
                await world.WaitUntilAsync(() => saved.Count >= 10, TimeSpan.FromMinutes(1));
            Assert.InRange(saved.Count, 10, 50);
            await using (await world.StartAsync(_builder))
                await world.WaitUntilAsync(() => saved.Count >= 100, TimeSpan.FromMinutes(1));
            Assert.Equal(Enumerable.Range(0, 100).Select(number => $"{number}"), saved);
        });

    [Fact]
    public Task Merging_async_and_sync_branches_preserves_per_key_order() => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var (input, done) = (Input, new List<string>());
            input
                .Filter((_, value) => value.EndsWith('0'))
                .MapValuesAsync(
                    async (_, value, token) =>
                    {
                        await Task.Delay(TimeSpan.FromMilliseconds(100), world.Time, token);
                        return value;
                    }
                )
                .Merge(input.Filter((_, value) => !value.EndsWith('0')))
                .ForEach((_, value) => done.Add(value));
            var values = Enumerable.Range(0, 50).Select(number => $"{number}").ToList();
            await world.ProduceAsync(values.Select(value => ("key", value)));
            await using var streams = await world.StartAsync(_builder);
            await world.WaitUntilAsync(() => done.Count == values.Count, TimeSpan.FromMinutes(1));
            Assert.Equal(values, done);
        });

    [Fact]
    public Task A_call_that_times_out_fails_the_application() => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            Input.ForEachAsync((_, _) => Task.FromException(new TaskCanceledException("HTTP timeout")));
            await world.ProduceAsync([("key", "value")]);
            await using var streams = await world.StartAsync(_builder);
            Assert.IsType<TaskCanceledException>((await Assert.ThrowsAsync<InvalidOperationException>(() => streams.Completion)).InnerException);
        });

    [Fact]
    public void A_failed_async_call_dead_letters_its_record_and_later_records_with_the_same_key_are_processed()
    {
        Input.MapValuesAsync(async value => long.Parse(await LaterAsync(value), CultureInfo.InvariantCulture)).To("out");
        using var driver = Pipe("1", "two", "3");
        Assert.Equal([1, 3], driver.CreateOutputTopic<string, long>("out").ReadRecords().Select(record => record.Value));
        Assert.Equal(("key", "two"), driver.CreateOutputTopic<string, string>("dead").ReadKeyValue());
    }

    [Fact]
    public void An_async_processor_can_use_its_store_between_awaits_but_cannot_forward_after_its_call_completes()
    {
        var counter = new Counter();
        _builder.AddStateStore(Stores.KeyValue<string, long>("counts"));
        Input.ProcessAsync(() => counter, ["counts"]).To("out");
        using var driver = Pipe("a", "b");
        Assert.Equal([1, 2], driver.CreateOutputTopic<string, long>("out").ReadRecords().Select(record => record.Value));
        Assert.Throws<InvalidOperationException>(() => counter.LastContext!.Forward(new("key", 3, 0)));
    }

    private static async Task<T> LaterAsync<T>(T value)
    {
        await Task.Yield();
        return value;
    }

    private TopologyTestDriver Pipe(params string[] values)
    {
        var driver = new TopologyTestDriver(
            _builder.Build(),
            new()
            {
                ApplicationId = "test",
                BootstrapServers = [],
                DeadLetterTopic = "dead",
                OnFailedRecord = (_, _) => FailureResponse.Continue,
            }
        );
        foreach (var value in values)
            driver.CreateInputTopic<string, string>("in").PipeInput("key", value);
        return driver;
    }

    private sealed class Counter : IAsyncProcessor<string, string, string, long>
    {
        public IAsyncProcessorContext<string, long>? LastContext { get; private set; }

        public async Task ProcessAsync(Record<string, string> record, IAsyncProcessorContext<string, long> context, CancellationToken cancellationToken)
        {
            LastContext = context;
            var count = await context.UseStoreAsync("counts", (IKeyValueStore<string, long> store) => store.TryGet(record.Key, out var old) ? old : 0);
            count = await LaterAsync(count + 1);
            await context.UseStoreAsync("counts", (IKeyValueStore<string, long> store) => store.Put(record.Key, count));
            context.Forward(record.WithValue(count));
        }
    }
}
