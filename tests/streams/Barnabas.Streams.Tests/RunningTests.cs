using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>End-to-end tests of applications against a broker.</summary>
public sealed class RunningTests
{
    [Fact]
    public async Task Word_counts_are_correct_across_multiple_partitions_and_instances_and_after_a_restart()
    {
        await using var cluster = await TestBed.StartAsync(("lines", 3), ("counts", 1));
        await using (await StartAsync())
        {
            await cluster.WriteAsync("lines", (null, "all streams lead to kafka"), (null, "hello kafka streams"));
            await cluster.ReadUntilAsync<string, long>("counts", ("kafka", 2), ("streams", 2), ("hello", 1));
        }
        // New instances restore the counts and process the records produced in the meantime.
        await cluster.WriteAsync("lines", (null, "join kafka summit"));
        await using var second = await StartAsync();
        await using var third = await StartAsync();
        await cluster.WriteAsync("lines", (null, "kafka kafka"));
        await cluster.ReadUntilAsync<string, long>("counts", ("kafka", 5), ("summit", 1));

        Task<KafkaStreams> StartAsync() =>
            cluster.RunAsync("wordcount", builder =>
                builder.Stream<string?, string>("lines").FlatMapValues(line => line.Split(' ')).GroupBy((_, word) => word).Count().ToStream().To("counts")
            );
    }

    [Fact]
    public async Task Committed_offsets_include_the_leader_epoch()
    {
        await using var cluster = await TestBed.StartAsync(("lines", 1), ("copies", 1));
        await cluster.WriteAsync("lines", ("a", "1"));
        await using (await cluster.RunAsync("copy", builder => builder.Stream<string, string>("lines").To("copies")))
            await cluster.ReadUntilAsync<string, string>("copies", ("a", "1"));
        await using var consumer = new Consumer<string, string>(new ConsumerOptions { BootstrapServers = [cluster.Bootstrap], GroupId = "copy" });
        var committed = Assert.Single(await consumer.CommittedAsync([new("lines", 0)])).Value;
        Assert.Equal((1, 0), (committed!.Offset, committed.LeaderEpoch));
    }

    [Fact]
    public async Task Persistent_stores_are_reused_after_a_restart()
    {
        await using var cluster = await TestBed.StartAsync(("clicks", 2), ("counts", 1));
        await cluster.WriteAsync("clicks", ("a", "1"), ("b", "2"), ("a", "3"));
        await using (await StartAsync())
            await cluster.ReadUntilAsync<string, long>("counts", ("a", 2), ("b", 1));
        // Empty the changelog, so that the counts can only come from disk.
        await cluster.EmptyAsync("on-disk-all-changelog");
        await using (await StartAsync())
        {
            await cluster.WriteAsync("clicks", ("a", "4"));
            await cluster.ReadUntilAsync<string, long>("counts", ("a", 3));
        }
        await using var streams = await StartAsync();
        await cluster.WriteAsync("clicks", ("b", "5"));
        await cluster.ReadUntilAsync<string, long>("counts", ("b", 2));
        await Wait.UntilAsync(() => streams.Store<string, long>("all", allowStale: true).TryGet("a", out var count) && count == 3);

        Task<KafkaStreams> StartAsync() =>
            cluster.RunAsync(
                "on-disk",
                builder => builder.Stream<string, string>("clicks").GroupByKey().Count(new() { Name = "all" }).ToStream().To("counts"),
                options => options with { StoreEngine = RocksDbStores.In(cluster.Folder), ThreadCount = 2 }
            );
    }

    [Fact]
    public async Task A_full_cache_is_flushed_before_the_next_commit()
    {
        await using var cluster = await TestBed.StartAsync(("clicks", 2), ("counts", 1));
        await using var streams = await cluster.RunAsync(
            "many",
            builder => builder.Stream<string, string>("clicks").GroupByKey().Count().ToStream().To("counts"),
            options => options with { CommitInterval = TimeSpan.FromHours(1), CacheMaxBytes = 100_000 }
        );
        await cluster.WriteAsync("clicks", [.. Enumerable.Range(0, 2_000).Select(number => ((string?)$"{number}", "1"))]);
        await cluster.ReadUntilAsync<string, long>("counts", ("0", 1));
    }

    [Fact]
    public async Task QueryMetadataForKeyAsync_returns_the_same_host_on_every_instance()
    {
        await using var cluster = await TestBed.StartAsync(("clicks", 4), ("counts", 1));
        var keys = Enumerable.Range(0, 20).Select(number => $"key {number}").ToList();
        await cluster.WriteAsync("clicks", [.. keys.Select(key => ((string?)key, "1"))]);
        await using var one = await StartAsync("localhost:7001");
        await using var other = await StartAsync("localhost:7002");
        await Wait.UntilAsync(() => one.Instances.Concat(other.Instances).Count(host => host.ActivePartitions.Count == 2) == 4);
        await cluster.ReadUntilAsync<string, long>("counts", [.. keys.Select(key => (key, 1L))]);
        await Wait.UntilAsync(() => keys.All(key => Has(one, key) is { } here && Has(other, key) == !here));
        foreach (var key in keys)
        {
            var host = Has(one, key) is true ? "localhost:7001" : "localhost:7002";
            Assert.Equal(host, (await one.QueryMetadataForKeyAsync("all", key))?.ActiveHost);
            Assert.Equal(host, (await other.QueryMetadataForKeyAsync("all", key))?.ActiveHost);
        }

        static bool? Has(KafkaStreams streams, string key) =>
            streams.State == KafkaStreamsState.Running ? streams.Store<string, long>("all", allowStale: true).TryGet(key, out _) : null;

        Task<KafkaStreams> StartAsync(string server) =>
            cluster.RunAsync(
                "shared-out",
                builder => builder.Stream<string, string>("clicks").GroupByKey().Count(new() { Name = "all" }).ToStream().To("counts"),
                options => options with { ApplicationServer = server }
            );
    }

    [Fact]
    public async Task Each_record_is_counted_once_despite_repeated_processing_failures()
    {
        await using var cluster = await TestBed.StartAsync(("numbers", 2), ("copies", 2), ("counts", 2));
        await cluster.WriteAsync(
            "numbers",
            [.. Enumerable.Range(0, 3_000).Select(number => ((string?)$"key {number % 7}", number.ToString(CultureInfo.InvariantCulture)))]
        );
        var failed = new ConcurrentDictionary<string, bool>();
        await using var streams = await cluster.RunAsync(
            "once",
            builder =>
            {
                var numbers = builder
                    .Stream<string, string>("numbers")
                    .Peek(
                        (_, number) =>
                        {
                            if (number.EndsWith("777", StringComparison.Ordinal) && failed.TryAdd(number, true))
                                throw new InvalidOperationException("It fails the first time.");
                        }
                    );
                numbers.To("copies");
                numbers.GroupByKey().Count().ToStream().To("counts");
            },
            options =>
                options with
                {
                    ProcessingGuarantee = ProcessingGuarantee.ExactlyOnceV2,
                    ThreadCount = 2,
                    OnUncaughtException = _ => UncaughtExceptionResponse.ReplaceThread,
                }
        );
        await cluster.ReadUntilAsync<string, long>("counts", ("key 0", 429), ("key 6", 428));
        var copies = await cluster.ReadAsync<string, string>("copies", 3_000);
        Assert.Equal(Enumerable.Range(0, 3_000), copies.Select(copy => int.Parse(copy.Value, CultureInfo.InvariantCulture)).Order());
        Assert.Equal(3, failed.Count);
    }

    [Fact]
    public async Task Foreign_key_and_global_table_joins_work_across_partitions()
    {
        await using var cluster = await TestBed.StartAsync(("customers", 2), ("countries", 3), ("orders", 4), ("out", 1));
        await cluster.WriteAsync("countries", ("kr", "Korea"), ("de", "Germany"));
        await cluster.WriteAsync("customers", ("anna", "de"), ("minjun", "kr"));
        await using var streams = await cluster.RunAsync("joins", builder =>
        {
            var countries = builder.GlobalTable<string, string>("countries");
            var customers = builder.Table<string, string>("customers");
            var orders = builder.Table<string, string>("orders");
            orders
                .Join(customers, order => order.Split(' ')[0], (order, country) => $"{order}, {country}")
                .ToStream()
                .Join(countries, (_, order) => order[^2..], (order, country) => $"{order}, {country}")
                .To("out");
        });
        await cluster.WriteAsync("orders", ("1", "anna tea"), ("2", "minjun rice"), ("3", "nobody salt"));
        await cluster.ReadUntilAsync<string, string>("out", ("1", "anna tea, de, Germany"), ("2", "minjun rice, kr, Korea"));
        // Updating the customer updates the joined order.
        await cluster.WriteAsync("customers", ("anna", "kr"));
        await cluster.ReadUntilAsync<string, string>("out", ("1", "anna tea, kr, Korea"));
    }

    [Fact]
    public async Task Failed_records_are_sent_to_the_dead_letter_topic()
    {
        await using var cluster = await TestBed.StartAsync(("numbers", 1), ("doubled", 1), ("failed", 1));
        await cluster.WriteAsync("numbers", ("a", "1"), ("b", "two"), ("c", "3"));
        await using var streams = await cluster.RunAsync(
            "failures",
            builder =>
                builder
                    .Stream<string, string>("numbers")
                    .MapValues(text => (int.Parse(text, CultureInfo.InvariantCulture) * 2).ToString(CultureInfo.InvariantCulture))
                    .To("doubled"),
            options =>
                options with
                {
                    DeadLetterTopic = "failed",
                    OnFailedRecord = (record, _) => record.Stage == FailureStage.Processing ? FailureResponse.Continue : FailureResponse.Fail,
                }
        );
        await cluster.ReadUntilAsync<string, string>("doubled", ("a", "2"), ("c", "6"));
        var failed = Assert.Single(await cluster.ReadAsync<string, string>("failed", 1));
        Assert.Equal(("b", "two"), (failed.Key, failed.Value));
        var headers = failed.Headers.ToDictionary(header => header.Key, header => Encoding.UTF8.GetString(header.Value!.Value.Span));
        Assert.Equal(
            ("numbers", "0", "1", "System.FormatException"),
            (
                headers["__streams.errors.topic"],
                headers["__streams.errors.partition"],
                headers["__streams.errors.offset"],
                headers["__streams.errors.exception"]
            )
        );
    }

    [Fact]
    public async Task A_custom_partitioner_sees_added_partitions()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("out", 1));
        await using var streams = await cluster.RunAsync(
            "last-partition",
            builder => builder.Stream<string, string>("in").To("out", new Produced<string, string> { Partitioner = (_, _, count) => count - 1 }),
            options => options with { Properties = new Dictionary<string, string> { ["metadata.max.age.ms"] = "200" } }
        );
        await cluster.WriteAsync("in", ("a", "first"));
        Assert.Equal(0, (await cluster.ReadAsync<string, string>("out", 1))[0].Partition);
        await cluster.AddPartitionsAsync("out", 3);
        for (var written = 2; (await cluster.ReadAsync<string, string>("out", written - 1)).All(record => record.Partition != 2); written++)
            await cluster.WriteAsync("in", ("a", "next"));
    }

    [Fact]
    public async Task Stores_can_be_queried_while_the_application_is_running_or_paused()
    {
        await using var cluster = await TestBed.StartAsync(("clicks", 3), ("counts", 1));
        var states = new ConcurrentQueue<KafkaStreamsState>();
        await using var streams = await cluster.RunAsync(
            "queries",
            builder =>
            {
                var clicks = builder.Stream<string, string>("clicks").GroupByKey();
                clicks.Count(new() { Name = "all" }).ToStream().To("counts");
                clicks.WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1))).Count(new() { Name = "by-minute" });
            },
            changed: (_, now) => states.Enqueue(now)
        );
        var minute = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeSeconds() / 60 * 60);
        await cluster.WriteAsync("clicks", minute, ("a", "1"), ("a", "2"), ("b", "3"));
        await cluster.WriteAsync("clicks", minute.AddMinutes(1), ("a", "4"));
        await cluster.ReadUntilAsync<string, long>("counts", ("a", 3), ("b", 1));
        await TestBed.WaitUntilRunningAsync(streams);
        Assert.True(streams.Store<string, long>("all").TryGet("a", out var count));
        Assert.Equal(3, count);
        Assert.Equal(["a", "b"], streams.Store<string, long>("all").All().Select(row => row.Key).Order());
        Assert.Equal([2, 1], streams.WindowStore<string, long>("by-minute").Fetch("a", minute, minute.AddHours(1)).Select(window => window.Value));

        streams.Pause();
        await cluster.WriteAsync("clicks", ("b", "5"));
        // No event shows that a paused instance has left the record unprocessed.
        await Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
        Assert.True(streams.Store<string, long>("all").TryGet("b", out count));
        Assert.Equal(1, count);
        streams.Resume();
        await cluster.ReadUntilAsync<string, long>("counts", ("b", 2));
        await streams.DisposeAsync();
        Assert.Throws<InvalidStateStoreException>(() => streams.Store<string, long>("all").TryGet("b", out _));
        Assert.Equal([KafkaStreamsState.Rebalancing, KafkaStreamsState.Running, KafkaStreamsState.PendingShutdown, KafkaStreamsState.NotRunning], states);
    }
}
