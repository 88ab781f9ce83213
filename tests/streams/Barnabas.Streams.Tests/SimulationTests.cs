using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>
/// Three instances on a simulated cluster. Nodes and instances are randomly killed, paused beyond their session timeouts, partitioned and shut down.
/// </summary>
public sealed class SimulationTests
{
    private const int Clicks = 300;
    private const int Pages = 5;
    private const int Partitions = 3;

    private static readonly SimulationOptions Cluster = new()
    {
        Topics = new Dictionary<string, int>
        {
            ["clicks"] = Partitions,
            ["copies"] = 1,
            ["counts"] = 1,
            ["ticks"] = 1,
        },
        Properties = new Dictionary<string, string>
        {
            ["group.min.session.timeout.ms"] = "1000",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["group.streams.initial.rebalance.delay.ms"] = "0",
            ["group.streams.min.heartbeat.interval.ms"] = "300",
            ["group.streams.heartbeat.interval.ms"] = "300",
            ["group.streams.min.session.timeout.ms"] = "2000",
            ["group.streams.session.timeout.ms"] = "2000",
            ["group.streams.num.standby.replicas"] = "1",
            ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "1000",
        },
    };

    // Six consecutive seeds cover each combination of group protocol and processing guarantee. The first and the regression seed use exactly-once,
    // one with each protocol.
    public static TheoryData<int> Seeds => [.. TestSeeds.SlowRange(6, 587617670)];

    public static TheoryData<int> DeploymentSeeds => [.. TestSeeds.SlowRange(3, 99426709)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Faults_lose_no_records_and_cause_no_duplicates_with_exactly_once(int seed) => Simulation.RunAsync(seed, Cluster, async simulation =>
        {
            var options = OptionsOf(simulation);
            var isCalm = false;
            var instances = Enumerable.Range(1, 3).Select(number => simulation.StartProcess($"instance-{number}", RunAsync)).ToList();
            await using var producer = new Producer<string, string>(new() { BootstrapServers = options.BootstrapServers }, environment: simulation.Environment);
            for (var click = 0; click < Clicks; click++)
            {
                await producer.EnqueueAsync(new("clicks", $"click {click}", $"page {click % Pages}"));
                await Task.Delay(TimeSpan.FromMilliseconds(simulation.Random.Next(600)), simulation.Time);
                if (click % 50 == 10)
                    instances[click / 50 % 3].Pause();
                if (click % 50 == 22)
                    instances[click / 50 % 3].Resume();
            }
            isCalm = true;
            await simulation.EndFaultsAsync();
            await CheckAsync(simulation, options);

            async Task RunAsync(ClientEnvironment environment)
            {
                while (true)
                {
                    await using var streams = new KafkaStreams(Topology(), options, environment);
                    await streams.StartAsync();
                    do await await Task.WhenAny(streams.Completion, Task.Delay(TimeSpan.FromSeconds(environment.Random.Next(1, 60)), environment.Time));
                    while (isCalm);
                }
            }
        });

    [Theory]
    [MemberData(nameof(DeploymentSeeds))]
    public Task Slow_async_calls_keep_their_order_through_scale_out_shutdown_and_redeployment(int seed) =>
        Simulation.RunAsync(
            seed,
            Cluster with
            {
                Topics = new Dictionary<string, int> { ["in"] = Partitions, ["out"] = 1 },
            },
            async simulation =>
            {
                const int Keys = 12,
                    Rounds = 20;
                // Half of the applications start in a streams group, as earlier releases did by default.
                var options = OptionsOf(simulation);
                var (version, calls) = (1, 0);
                var instances = new List<SimulationProcess> { simulation.StartProcess("instance-1", RunAsync) };
                for (var round = 0; round < Rounds; round += 5)
                {
                    // A backlog that takes longer than a transaction may.
                    await simulation.ProduceAsync(
                        Enumerable.Range(round, 5).SelectMany(number => Enumerable.Range(0, Keys).Select(key => ($"{key}", $"{number}")))
                    );
                    await Task.Delay(TimeSpan.FromSeconds(5), simulation.Time);
                    if (round == 0)
                        instances.Add(simulation.StartProcess("instance-2", RunAsync));
                    if (round == 5)
                        instances[simulation.Random.Next(2)].Restart();
                    if (round == 10)
                        version = 2;
                }
                await simulation.EndFaultsAsync();
                var read = await simulation.ReadUntilAsync<string>(read => read.Distinct().Count() == Keys * Rounds);
                Assert.All(
                    (options.IsExactlyOnce ? read : read.Distinct()).GroupBy(
                        record => record.Key,
                        record => int.Parse(record.Value, CultureInfo.InvariantCulture)
                    ),
                    key => Assert.Equal(Enumerable.Range(0, Rounds), key)
                );
                Assert.InRange(calls, Keys * Rounds, 2 * Keys * Rounds);

                async Task RunAsync(ClientEnvironment environment)
                {
                    while (true)
                    {
                        var (deployed, builder) = (version, new StreamsBuilder());
                        var results = builder
                            .Stream<string, string>("in")
                            .MapValuesAsync(
                                async (_, value, token) =>
                                {
                                    calls++;
                                    await Task.Delay(TimeSpan.FromMilliseconds(environment.Random.Next(800)), environment.Time, token);
                                    return value;
                                },
                                maxConcurrency: 2
                            );
                        results.To("out");
                        if (deployed == 2)
                            results.GroupBy((_, value) => value).Count();
                        await using var streams = new KafkaStreams(
                            builder.Build(),
                            deployed == 1 ? options : options with { GroupProtocol = null },
                            environment
                        );
                        await streams.StartAsync();
                        do await await Task.WhenAny(streams.Completion, Task.Delay(TimeSpan.FromSeconds(environment.Random.Next(1, 10)), environment.Time));
                        while (deployed == version);
                    }
                }
            }
        );

    private static StreamsOptions OptionsOf(Simulation simulation) =>
        new()
        {
            ApplicationId = "clicks",
            BootstrapServers = [simulation.BootstrapServers],
            GroupProtocol = simulation.Seed % 2 == 0 ? StreamsGroupProtocol.Classic : StreamsGroupProtocol.Streams,
            ProcessingGuarantee = simulation.Seed % 3 == 0 ? ProcessingGuarantee.AtLeastOnce : ProcessingGuarantee.ExactlyOnceV2,
            CacheMaxBytes = simulation.Random.Next(2) * 1_000_000,
            ThreadCount = simulation.Random.Next(1, 3),
            StandbyReplicas = 1,
            CommitInterval = TimeSpan.FromMilliseconds(500),
            RepartitionPurgeInterval = TimeSpan.FromSeconds(2),
            Properties = new Dictionary<string, string>
            {
                ["session.timeout.ms"] = "2000",
                ["heartbeat.interval.ms"] = "300",
                ["max.poll.interval.ms"] = "20000",
                ["request.timeout.ms"] = "3000",
                ["transaction.timeout.ms"] = "6000",
            },
        };

    private static Topology Topology()
    {
        var builder = new StreamsBuilder().AddStateStore(Stores.KeyValue<string, long>("ticks"));
        var clicks = builder.Stream<string, string>("clicks");
        clicks.Repartition().MapValues(_ => 1L).To("copies");
        clicks.GroupBy((_, page) => page).Count().ToStream().To("counts");
        clicks.Process(() => new Ticker(), ["ticks"]).To("ticks");
        return builder.Build();
    }

    private static async Task CheckAsync(Simulation simulation, StreamsOptions options)
    {
        await using var consumer = new Consumer<string, long>(
            new()
            {
                BootstrapServers = options.BootstrapServers,
                AutoOffsetReset = OffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
            },
            environment: simulation.Environment
        );
        consumer.Assign([new TopicPartition("copies", 0), new TopicPartition("counts", 0), new TopicPartition("ticks", 0)]);
        var read = new List<ConsumeResult<string, long>>();
        await ReadAsync(TimeSpan.FromMinutes(5), IsComplete);
        Assert.True(IsComplete(), $"{Of("copies").Count} clicks were copied; the counts are {string.Join(", ", Of("counts").Select(page => page.Max()))}.");
        if (!options.IsExactlyOnce)
            return;
        await ReadAsync(TimeSpan.FromSeconds(10), () => false);
        Assert.All(Of("copies"), click => Assert.Single(click));
        Assert.All(Of("counts"), page => Assert.Equal(page.Distinct().Order(), page));
        Assert.All(Of("counts"), page => Assert.Equal(Clicks / Pages, page.Last()));
        Assert.All(Of("ticks"), task => Assert.Equal(Enumerable.Range(1, task.Count()).Select(tick => (long)tick), task));

        ILookup<string, long> Of(string topic) => read.Where(record => record.Topic == topic).ToLookup(record => record.Key, record => record.Value);

        // Without transactions, a zombie instance can overwrite a newer count with an old one.
        bool IsComplete() =>
            Of("copies").Count == Clicks
            && Of("ticks").Count == Partitions
            && Of("counts").Count(page => page.Max() >= Clicks / Pages || !options.IsExactlyOnce) == Pages;

        async Task ReadAsync(TimeSpan limit, Func<bool> isEnough)
        {
            for (var began = simulation.Time.GetTimestamp(); simulation.Time.GetElapsedTime(began) < limit && !isEnough(); )
                read.AddRange(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
        }
    }

    /// <summary>Counts the seconds since its task's first record, which creates transactions without input.</summary>
    private sealed class Ticker : IProcessor<string, string, string, long>
    {
        private IKeyValueStore<string, long> _store = null!;

        public void Open(IProcessorContext<string, long> context)
        {
            _store = context.Store<IKeyValueStore<string, long>>("ticks");
            context.Schedule(TimeSpan.FromSeconds(1), PunctuationType.WallClockTime, now =>
            {
                if (!_store.TryGet("ticks", out var ticks))
                    return;
                _store.Put("ticks", ticks + 1);
                context.Forward(new(context.TaskId, ticks + 1, now));
            });
        }

        public void Process(in Record<string, string> record) => _store.PutIfAbsent("ticks", 0);
    }
}
