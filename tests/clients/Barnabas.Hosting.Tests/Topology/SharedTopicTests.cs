using System.Collections.Concurrent;
using System.Text;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Hosting.Dispatching;
using Barnabas.Hosting.Topology;
using Barnabas.Protocol;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Handle = System.Func<
    Barnabas.Client.Consumer.ConsumeResult<int, int>,
    System.IServiceProvider,
    System.Threading.CancellationToken,
    System.Threading.Tasks.Task
>;

namespace Barnabas.Hosting.Tests.Topology;

/// <summary>Different handlers of one topic and group.</summary>
public sealed class SharedTopicTests
{
    private static readonly HandlerOptions Retried = new() { RetryDelays = [TimeSpan.FromSeconds(30)], DeadLetterTopic = "failed" };

    private readonly List<int> _mailed = [];
    private readonly List<int> _billed = [];
    private bool _isBillingDown;

    public static TheoryData<int> Seeds => [.. TestSeeds.SlowRange(3)];

    [Fact]
    public async Task Handler_classes_of_separate_modules_each_receive_every_record_and_a_repeated_class_receives_it_once()
    {
        await using var application = await TestApplication.CreateAsync();
        await application.ProduceAsync("orders", 0, "a");
        await application.ProduceAsync("orders", 1, "b");
        var calls = new ConcurrentQueue<string>();
        await application.StartAsync(
            kafka =>
            {
                kafka.AddHandler<Recorder<int>, string, string>("orders").AddHandler<Recorder<int>, string, string>("orders");
                kafka
                    .Services.AddSingleton(calls)
                    .AddBarnabas("module", application.Servers)
                    .AddHandler<Recorder<long>, string, string>("orders", configure: options => options with { GroupId = "billing" });
            },
            "AutoCommitInterval=50"
        );

        await Wait.UntilAsync(async () => await application.CommittedAsync(0) + await application.CommittedAsync(1) == 2);
        Assert.Equal(["Int32 a", "Int32 b", "Int64 a", "Int64 b"], calls.Order(StringComparer.Ordinal));
        Assert.Equal(HealthStatus.Healthy, (await application.CheckHealthAsync()).Status);
    }

    [Fact]
    public Task One_handler_that_is_registered_twice_shares_its_records() =>
        SimulatedHost.RunAsync(async host =>
        {
            await host.RunInstanceAsync(
                kafka => kafka.AddHandler<int, int>("orders", Mail).AddHandler<int, int>("orders", Mail),
                async () =>
                {
                    await host.DelayAsync(20);
                    await host.ProduceAsync("orders", 30);
                    await host.DelayAsync(10);
                }
            );
            Assert.Equal(Enumerable.Range(0, 30), _mailed.Order());
        });

    [Fact]
    public Task Handlers_with_overlapping_topics_batches_and_other_types_receive_only_their_topics() =>
        SimulatedHost.RunAsync(async host =>
        {
            await host.ProduceAsync("orders", 30);
            await host.ProduceAsync("refunds", 5);
            List<string> archived = [];
            await host.RunInstanceAsync(
                kafka =>
                    kafka
                        .AddHandler<int, int>("orders", Mail, new() { Concurrency = 4 })
                        .AddHandler<int, int>("refunds", Bill)
                        .AddBatchHandler<byte[], byte[]>(["orders", "refunds"], (batch, _, _) =>
                        {
                            archived.AddRange(batch.Select(record => $"{record.TopicPartition}@{record.Offset}"));
                            return Task.CompletedTask;
                        }),
                () => host.DelayAsync(20)
            );
            Assert.Equal(Enumerable.Range(0, 30), _mailed.Order());
            Assert.Equal(Enumerable.Range(0, 5), _billed);
            Assert.Equal((35, 35), (archived.Count, archived.Distinct().Count()));
            Assert.Empty(host.Warnings);
        });

    [Fact]
    public Task A_failing_handler_holds_back_the_commit_but_neither_stops_nor_repeats_the_other() =>
        SimulatedHost.RunAsync(async host =>
        {
            await host.ProduceAsync("orders", 30);
            _isBillingDown = true;
            await host.RunInstanceAsync(
                kafka => kafka.AddHandler<int, int>("orders", Mail).AddHandler<int, int>("orders", Bill),
                async () =>
                {
                    await host.DelayAsync(20);
                    Assert.Equal(30, _mailed.Count);
                    Assert.Equal("10 1 10", string.Join(' ', await host.CommittedAsync()));
                    Assert.StartsWith(
                        $"{GetType()}.Bill(Int32): orders-1 offset 1 has been failing",
                        await host.DescribeProblemsAsync(),
                        StringComparison.Ordinal
                    );
                    _isBillingDown = false;
                    await host.UntilAsync(() => _billed.Count == 30);
                }
            );
            Assert.Equal(30, _mailed.Count);
            Assert.Equal("10 10 10", string.Join(' ', await host.CommittedAsync()));
        });

    [Fact]
    public Task A_slower_handler_catches_up_at_shutdown_so_that_the_next_instance_repeats_nothing() =>
        SimulatedHost.RunAsync(async host =>
        {
            await host.ProduceAsync("orders", 30);
            await host.RunInstanceAsync(Add, () => host.UntilAsync(() => _mailed.Count == 30));
            await host.RunInstanceAsync(Add, () => host.DelayAsync(20));
            Assert.Equal((30, 30), (_mailed.Count, _billed.Count));

            void Add(BarnabasBuilder kafka) => kafka.AddHandler<int, int>("orders", Mail).AddHandler("orders", After(host, 0.1, Bill));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_retried_record_returns_only_to_its_handler_even_if_the_other_was_added_later(bool isAddedLater) =>
        SimulatedHost.RunAsync(async host =>
        {
            await host.ProduceAsync("orders", 6);
            _isBillingDown = true;
            if (isAddedLater)
                await host.RunInstanceAsync(kafka => kafka.AddHandler<int, int>("orders", Bill, Retried), () => host.DelayAsync(15));
            await host.RunInstanceAsync(
                kafka => kafka.AddHandler<int, int>("orders", Mail, Retried).AddHandler<int, int>("orders", Bill, Retried),
                () => host.DelayAsync(60)
            );

            Assert.Equal(isAddedLater ? [] : Enumerable.Range(0, 6), _mailed.Order());
            var header = Assert.Single(await host.ReadDeadLettersAsync()).Headers.Single(header => header.Key == "errors.handler");
            Assert.Equal($"{GetType()}.Bill(Int32)", Encoding.UTF8.GetString(header.Value!.Value.Span));
        });

    [Fact]
    public Task Lambdas_that_differ_only_by_their_order_cannot_have_a_dead_letter_topic() =>
        SimulatedHost.RunAsync(async host =>
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                host.RunInstanceAsync(
                    kafka => kafka.AddHandler("orders", After(host, 0, Mail), Retried).AddHandler("orders", After(host, 0, Bill), Retried),
                    () => Task.CompletedTask
                )
            );
            Assert.Contains("Use a class, a named method or its own GroupId", error.Message, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_replayed_dead_letter_goes_only_to_its_handler_or_else_to_all(bool isShareGroup) =>
        SimulatedHost.RunAsync(async host =>
        {
            var bill = $"{GetType()}.Bill(Int32)";
            string[] targets = [$"orders/billing/{bill}", "orders/billing/Removed(Int32)", $"orders/other/{bill}", $"refunds/billing/{bill}"];
            for (var number = 0; number < targets.Length; number++)
                await host.SendAsync(number, $"replay.target={targets[number]}", "trace=1");
            HashSet<string> headers = [];
            await host.RunInstanceAsync(
                kafka =>
                {
                    foreach (var handle in new Handle[] { Mail, Bill })
                        _ = isShareGroup ? kafka.AddShareHandler("orders", handle) : kafka.AddHandler("orders", handle);
                    kafka.UseHandlerMiddleware(
                        (context, next) =>
                        {
                            headers.UnionWith(context.Records[0].Headers.Select(static header => header.Key));
                            return next();
                        }
                    );
                },
                () => host.DelayAsync(30)
            );
            Assert.Equal([1, 2, 3], _mailed.Order());
            Assert.Equal([0, 1, 2, 3], _billed.Order());
            Assert.Equal("trace", Assert.Single(headers));
        });

    [Fact]
    public Task A_retried_record_of_a_renamed_handler_is_not_lost() =>
        SimulatedHost.RunAsync(async host =>
        {
            await host.ProduceAsync("orders", 6);
            _isBillingDown = true;
            await host.RunInstanceAsync(kafka => kafka.AddHandler<int, int>("orders", Bill, Retried), () => host.DelayAsync(15));
            _isBillingDown = false;
            await host.RunInstanceAsync(
                kafka => kafka.AddHandler<int, int>("orders", Mail).AddHandler("orders", After(host, 0, Bill), Retried),
                () => host.DelayAsync(60)
            );
            Assert.Equal(Enumerable.Range(0, 6), _billed.Order());
            Assert.Empty(_mailed);
        });

    [Fact]
    public Task Share_handlers_each_receive_every_record_which_is_accepted_when_both_have_finished() =>
        SimulatedHost.RunAsync(async host =>
        {
            await host.ProduceAsync("orders", 30);
            _isBillingDown = true;
            await host.RunInstanceAsync(Add, () => host.DelayAsync(60));
            Assert.Equal((30, 29), (_mailed.Count, _billed.Count));
            _isBillingDown = false;
            await host.RunInstanceAsync(Add, () => host.DelayAsync(60));
            Assert.Equal([.. Enumerable.Range(0, 30).Append(4).Order()], _mailed.Order());
            Assert.Equal(Enumerable.Range(0, 30), _billed.Order());

            void Add(BarnabasBuilder kafka) =>
                kafka.AddShareHandler<int, int>("orders", Mail, new() { Concurrency = 4 }).AddShareHandler("orders", After(host, 0.1, Bill));
        });

    // The small buffers make the handlers drop records, which the consumer then fetches again.
    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Random_delays_and_failures_give_each_handler_each_record_once_and_commit_only_completed_records(int seed) =>
        SimulatedHost.RunAsync(
            async host =>
            {
                const int Records = 300;
                var random = host.Simulation.Random;
                List<int>[] handled =
                [
                    [],
                    [],
                    [],
                ];
                await host.ProduceAsync("orders", Records);
                await host.RunInstanceAsync(
                    kafka => Array.ForEach(handled, numbers => Add(kafka, numbers)),
                    async () =>
                    {
                        long[] committed;
                        do
                        {
                            await host.DelayAsync(0.5);
                            committed = await host.CommittedAsync();
                            var required = Enumerable
                                .Range(0, Records)
                                .Where(number => number / SimulatedHost.Partitions < committed[number % SimulatedHost.Partitions]);
                            Assert.All(handled, numbers => Assert.Empty(required.Except(numbers)));
                        } while (committed.Sum() < Records);
                    }
                );
                Assert.All(handled, numbers => Assert.Equal(Enumerable.Range(0, Records), numbers.Order()));

                void Add(BarnabasBuilder kafka, List<int> numbers)
                {
                    var (seconds, stuck) = (random.Next(3) * 0.1, random.Next(Records / 2));
                    var failures = 0;
                    var options = new HandlerOptions { Concurrency = random.Next(1, 4), MaxBufferedBytes = random.GetItems([600, 5000, 20_000], 1)[0] };
                    kafka.AddHandler<int, int>(
                        "orders",
                        async (record, _, token) =>
                        {
                            await host.DelayAsync(seconds, token);
                            if (random.Next(50) == 0 || (record.Value == stuck && failures++ < 4))
                                throw new IOException("The database is unavailable.");
                            numbers.Add(record.Value);
                        },
                        options
                    );
                }
            },
            seed
        );

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Rebalances_and_crashes_lose_no_record_of_any_handler(int seed) =>
        SimulatedHost.RunAsync(
            async host =>
            {
                const int Records = 300;
                var random = host.Simulation.Random;
                HashSet<int>[] handled =
                [
                    [],
                    [],
                ];
                await host.ProduceAsync("orders", Records);
                var instances = Enumerable.Range(0, 2).Select(number => host.Simulation.StartProcess($"instance-{number}", RedeployAsync)).ToList();
                await host.DelayAsync(random.Next(5, 20));
                instances[0].Restart();
                while ((await host.CommittedAsync()).Sum() < Records)
                    await host.DelayAsync(2);
                Assert.All(handled, numbers => Assert.Equal(Records, numbers.Count));

                async Task RedeployAsync(ClientEnvironment environment)
                {
                    while (true)
                        await host.RunInstanceAsync(
                            kafka => Array.ForEach(handled, numbers => Add(kafka, numbers, environment)),
                            () => DelayAsync(random.Next(5, 40), environment),
                            environment
                        );
                }

                void Add(BarnabasBuilder kafka, HashSet<int> numbers, ClientEnvironment environment)
                {
                    var seconds = random.Next(3) * 0.2;
                    kafka.AddHandler<int, int>(
                        "orders",
                        async (record, _, token) =>
                        {
                            await DelayAsync(seconds, environment, token);
                            numbers.Add(random.Next(30) == 0 ? throw new IOException("The database is unavailable.") : record.Value);
                        },
                        new() { Concurrency = random.Next(1, 4), MaxBufferedBytes = random.Next(600, 20_000) }
                    );
                }

                static Task DelayAsync(double seconds, ClientEnvironment environment, CancellationToken token = default) =>
                    Task.Delay(TimeSpan.FromSeconds(seconds), environment.Time, token);
            },
            seed
        );

    [Fact]
    public void A_record_that_replaces_a_truncated_one_is_new_for_a_handler_that_was_ahead()
    {
        var cursor = new FanOutCursor(2);
        Assert.Equal([true, true], Poll(offset: 9, epoch: 0));
        Assert.True(cursor.Rewind(0, new(3, 0)));
        Assert.Equal(3, cursor.FirstIncomplete([(new(8), Uuid.Zero)])!.Value.Position.Offset);
        Assert.False(cursor.Rewind(1, new(8, 0)));
        Assert.Equal([true, false], Poll(offset: 3, epoch: 0));
        Assert.Equal([true, true], Poll(offset: 4, epoch: 1));

        bool[] Poll(long offset, int epoch)
        {
            var record = new RecordId(Uuid.Zero, offset, epoch);
            cursor.Advance(record);
            return [cursor.IsNewFor(0, record), cursor.IsNewFor(1, record)];
        }
    }

    // Inbox rows and retried records depend on these names.
    [Fact]
    public void Handler_names_have_no_numbers_from_the_compiler()
    {
        const string Prefix = "Barnabas.Hosting.Tests.Topology.SharedTopicTests";
        const string Method = $"{Prefix}.{nameof(Handler_names_have_no_numbers_from_the_compiler)}";
        Assert.Equal($"{Prefix}+Recorder`1[System.Int32]", HandlerIdentity.Of<Recorder<int>, object>().Name);
        Assert.Equal([$"{Prefix}.Mail", Method, $"{Method}.Local"], new Delegate[] { Mail, static () => 1, Local }.Select(one => HandlerIdentity.Of(one).Name));
        var typed = new HandlerIdentity("Main", []).Reading<List<int?>>();
        Assert.Equal("Main(List<Nullable<Int32>>)#2", typed.Numbered(2, 3).Name);

        static int Local() => 1;
    }

    private static Handle After(SimulatedHost host, double seconds, Handle handle) =>
        async (record, services, token) =>
        {
            await host.DelayAsync(seconds, token);
            await handle(record, services, token);
        };

    private Task Mail(ConsumeResult<int, int> record, IServiceProvider services, CancellationToken cancellationToken)
    {
        _mailed.Add(record.Value);
        return Task.CompletedTask;
    }

    private Task Bill(ConsumeResult<int, int> record, IServiceProvider services, CancellationToken cancellationToken)
    {
        if (_isBillingDown && record.Value == 4)
            throw new IOException("The ledger is unavailable.");
        _billed.Add(record.Value);
        return Task.CompletedTask;
    }

    private sealed class Recorder<T>(ConcurrentQueue<string> calls) : IRecordHandler<string, string>
    {
        public Task HandleAsync(ConsumeResult<string, string> record, CancellationToken cancellationToken)
        {
            calls.Enqueue($"{typeof(T).Name} {record.Value}");
            return Task.CompletedTask;
        }
    }
}
