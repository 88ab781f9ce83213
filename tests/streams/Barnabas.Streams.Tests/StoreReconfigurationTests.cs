using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>A named store keeps its rows when a new version changes how it is logged or restored, or which task it belongs to.</summary>
public sealed class StoreReconfigurationTests
{
    private readonly ConcurrentQueue<string?> _events = new();

    [Theory]
    [LongScenarioData(ProcessingGuarantee.AtLeastOnce)]
    [InlineData(ProcessingGuarantee.ExactlyOnceV2)]
    public Task A_table_keeps_its_rows_when_topology_optimization_is_turned_on_and_off(ProcessingGuarantee guarantee) =>
        Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var rows = new SortedDictionary<string, string>(StringComparer.Ordinal);
            foreach (var (run, isOptimized) in ((bool[])[true, false, true, false, false]).Index())
            {
                var options = new StreamsOptions
                {
                    ApplicationId = "app",
                    BootstrapServers = [world.BootstrapServers],
                    ProcessingGuarantee = guarantee,
                    CommitInterval = TimeSpan.FromMilliseconds(100),
                    TopologyOptimization = isOptimized ? TopologyOptimization.All : TopologyOptimization.None,
                };
                var builder = new StreamsBuilder();
                Table(builder);
                await world.ProduceAsync([($"new{run}", rows[$"new{run}"] = "row"), ("updated", rows["updated"] = $"{run}"), ($"new{run - 2}", null!)]);
                rows.Remove($"new{run - 2}");
                await using var streams = new KafkaStreams(builder.Build(options), options, world.Environment);
                await streams.StartAsync();
                await world.ReadUntilAsync<string?>(read => read.Contains(("updated", $"{run}")));
                Assert.Equal(rows.ToList(), streams.Store<string, string>("rows").All().ToList());
            }
        });

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task A_previously_optimized_table_without_a_backfill_marker_keeps_its_rows(bool isOnDisk, bool isFormat1)
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("out", 1));
        await cluster.WriteAsync("in", ("a", "row"));
        await using (await StartAsync(cluster, Table, options => options with { TopologyOptimization = TopologyOptimization.All }))
            await cluster.ReadUntilAsync("out", ("a", "row"));
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("in", 0)] = new(1) };
        Assert.All((await cluster.Admin.AlterGroupOffsetsAsync("app", offsets)).Values, outcome => Assert.Null(outcome.Error));
        if (isFormat1)
        {
            var store = Path.Combine(cluster.Folder, "app", "0_0", "rows");
            await File.WriteAllTextAsync(Path.Combine(store, "checkpoint"), "1", TestContext.Current.CancellationToken);
            File.Delete(Path.Combine(store, "rocksdb", "format-2"));
        }

        await using var streams = await StartAsync(cluster, Table, options => isOnDisk ? options : options with { StoreEngine = null });
        Assert.True(streams.Store<string, string>("rows").TryGet("a", out _));
    }

    [Fact]
    public Task A_renamed_table_loads_the_rows_that_were_read_before() => Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var names = new List<string>();
            foreach (var name in (string[])["first", "second"])
            {
                names.Add(name);
                await world.ProduceAsync([(name, "row")]);
                var builder = new StreamsBuilder();
                builder.Table<string, string>("in", materialized: new() { Name = name, IsCached = false }).ToStream().To("out");
                await using var streams = await world.StartAsync(builder);
                Assert.Equal(names, (await world.ReadUntilAsync<string>(read => read.Contains((name, "row")))).Select(record => record.Key));
                Assert.Equal(names, streams.Store<string, string>(name).All().Select(row => row.Key));
            }
        });

    [Theory]
    [InlineData(ProcessingGuarantee.AtLeastOnce, false)]
    [InlineData(ProcessingGuarantee.ExactlyOnceV2, true)]
    public async Task Turning_logging_on_copies_the_rows_to_the_changelog(ProcessingGuarantee guarantee, bool wasInterrupted)
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("out", 1));
        await CountAsync(cluster, isLogged: false, expected: 1);
        if (wasInterrupted)
        {
            MarkCopyAsInterrupted(cluster);
            await cluster.AddTopicsAsync(("app-counts-changelog", 1));
        }
        var logged = await StartAsync(cluster, builder => Count(builder, isLogged: true), options => options with { ProcessingGuarantee = guarantee });
        await logged.DisposeAsync();

        await using var elsewhere = await StartAsync(cluster, builder => Count(builder, isLogged: true), options => options with { StoreEngine = null });
        Assert.Equal([KeyValuePair.Create("a", 1L)], elsewhere.Store<string, long>("counts").All());
        Assert.Equal(1, Assert.Single(elsewhere.WindowStore<string, long>("windows").FetchAll(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue)).Value);
    }

    [Fact]
    public async Task An_interrupted_copy_to_the_changelog_does_not_overwrite_state_committed_by_another_instance()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("out", 1));
        await CountAsync(cluster, isLogged: false, expected: 1);
        MarkCopyAsInterrupted(cluster);
        await cluster.WriteAsync("in", ("a", "x"), ("a", "x"));
        await using (await StartAsync(cluster, builder => Count(builder, isLogged: true), options => options with { StoreEngine = null }))
            await cluster.ReadUntilAsync("out", ("a", 2L));

        await using var streams = await StartAsync(cluster, builder => Count(builder, isLogged: true));
        Assert.Equal([KeyValuePair.Create("a", 2L)], streams.Store<string, long>("counts").All());
        Assert.Single(Directory.GetDirectories(Path.Combine(cluster.Folder, "app", "set-aside"), "0_0-counts-*"));
    }

    [Fact]
    public async Task An_interrupted_copy_to_the_changelog_keeps_changes_that_were_made_without_input_records()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("out", 1), ("app-counts-changelog", 1));
        await cluster.WriteAsync("in", ("changed", "old"), ("deleted", "old"), ("kept", "old"));
        await using (await StartAsync(cluster, builder => Store(builder, isLogged: false)))
            await cluster.ReadUntilAsync("out", ("kept", "old"));
        MarkCopyAsInterrupted(cluster, "in=3");
        await cluster.WriteAsync("app-counts-changelog", ("changed", "old"), ("changed", "new"), ("deleted", null!));

        await using var streams = await StartAsync(cluster, builder => Store(builder, isLogged: true));
        Assert.Equal([KeyValuePair.Create("changed", "new"), KeyValuePair.Create("kept", "old")], streams.Store<string, string>("counts").All());

        static void Store(StreamsBuilder builder, bool isLogged) =>
            builder.Table<string, string>("in", materialized: new() { Name = "counts", IsLogged = isLogged }).ToStream().To("out");
    }

    [Fact]
    public async Task A_local_store_that_conflicts_with_its_changelog_is_moved_to_a_separate_directory_with_a_warning()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("out", 1));
        await CountAsync(cluster, isLogged: true, expected: 1);
        await CountAsync(cluster, isLogged: false, expected: 2);
        await using var streams = await StartAsync(cluster, builder => Count(builder, isLogged: true));
        Assert.Equal([KeyValuePair.Create("a", 1L)], streams.Store<string, long>("counts").All());
        Assert.Contains(nameof(RunningLogMessages.StoreSetAside), _events);
        var saved = Assert.Single(Directory.GetDirectories(Path.Combine(cluster.Folder, "app", "set-aside"), "0_0-counts-*"));
        Assert.True(File.Exists(Path.Combine(saved, "rocksdb", "CURRENT")));
    }

    [Fact]
    public async Task A_store_without_a_changelog_survives_a_task_ID_change_and_its_deletion_logs_a_warning()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("other", 1), ("out", 1));
        await CountAsync(cluster, isLogged: false, expected: 1);
        await using (var shifted = await StartAsync(cluster, builder =>
            {
                builder.Stream<string, string>("other").To("out");
                Count(builder, isLogged: false);
            }))
        {
            Assert.Equal([KeyValuePair.Create("a", 1L)], shifted.Store<string, long>("counts").All());
        }
        await using var removed = await StartAsync(
            cluster,
            builder => builder.Stream<string, string>("other").GroupByKey().Count(),
            options => options with { StateCleanupDelay = TimeSpan.Zero }
        );
        await Wait.UntilAsync(() => _events.Contains(nameof(RunningLogMessages.OnlyCopyDeleted)));
    }

    [Fact]
    public async Task Restoring_a_table_from_its_source_topic_skips_invalid_records_and_applies_the_timestamp_extractor()
    {
        await using var cluster = await TestBed.StartAsync(("in", 1), ("out", 1), ("dead", 1));
        await cluster.WriteAsync("in", ("a", "5"), ("a", "corrupt"), ("a", "-1"), ("b", "7"));
        var numbers = Serdes.From<long>(
            number => Encoding.UTF8.GetBytes($"{number}"),
            bytes => long.Parse(Encoding.UTF8.GetString(bytes), CultureInfo.InvariantCulture)
        );
        await using (await StartTableAsync())
            await cluster.ReadUntilAsync("out", ("b", "7"));

        await using var streams = await StartTableAsync();
        var row = streams.VersionedStore<string, long>("rows").Get("a").GetValueOrDefault();
        Assert.Equal((5L, 5L), (row.Value, row.Timestamp));
        var latest = new Dictionary<TopicPartition, OffsetSpec> { [new("dead", 0)] = OffsetSpec.Latest };
        // The corrupt record and the one without a timestamp, each once.
        Assert.Equal(2, (await cluster.Admin.ListOffsetsAsync(latest)).Values.Single().Value.Offset);

        Task<KafkaStreams> StartTableAsync() =>
            StartAsync(
                cluster,
                builder =>
                    builder
                        .Table<string, long>(
                            "in",
                            new() { Values = numbers, TimestampExtractor = (_, value, _) => value },
                            new() { Name = "rows", HistoryRetention = TimeSpan.FromHours(1) }
                        )
                        .ToStream()
                        .To("out", new() { Values = numbers }),
                options =>
                    options with
                    {
                        StoreEngine = null,
                        TopologyOptimization = TopologyOptimization.All,
                        OnFailedRecord = (_, _) => FailureResponse.Continue,
                        DeadLetterTopic = "dead",
                    }
            );
    }

    [Theory]
    [InlineData(TopologyOptimization.All)]
    [InlineData(TopologyOptimization.None)]
    public Task Rereading_a_source_table_skips_corrupt_records_but_not_records_that_fail_during_an_outage(TopologyOptimization optimization) =>
        Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var outages = new Queue<Exception>();
            var values = Serdes.From<string>(
                value => Encoding.UTF8.GetBytes(value),
                bytes =>
                    Encoding.UTF8.GetString(bytes) switch
                    {
                        _ when outages.TryDequeue(out var outage) => throw outage,
                        "corrupt" => throw new EndOfStreamException(),
                        var value => value,
                    }
            );
            await world.ProduceAsync([("a", "row"), ("b", "corrupt")]);
            await (await RunAsync(TopologyOptimization.All, "c")).DisposeAsync();
            outages.Enqueue(new KafkaException(ErrorCode.NetworkException));
            outages.Enqueue(new InvalidOperationException("No schema.", new HttpRequestException()));

            await using var restored = await RunAsync(optimization, "d");
            Assert.Empty(outages);
            Assert.Equal(["a", "c", "d"], restored.Store<string, string>("rows").All().Select(row => row.Key));

            async Task<KafkaStreams> RunAsync(TopologyOptimization optimized, string newKey)
            {
                var options = new StreamsOptions
                {
                    ApplicationId = "app",
                    BootstrapServers = [world.BootstrapServers],
                    CommitInterval = TimeSpan.FromMilliseconds(100),
                    TopologyOptimization = optimized,
                    OnFailedRecord = (_, _) => FailureResponse.Continue,
                    OnUncaughtException = _ => UncaughtExceptionResponse.ReplaceThread,
                };
                var builder = new StreamsBuilder();
                builder.Table<string, string>("in", new() { Values = values }, new() { Name = "rows" }).ToStream().To("out");
                await world.ProduceAsync([(newKey, "row")]);
                var streams = new KafkaStreams(builder.Build(options), options, world.Environment);
                await streams.StartAsync();
                await world.ReadUntilAsync<string>(read => read.Contains((newKey, "row")));
                return streams;
            }
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Restoring_a_table_from_its_source_topic_never_skips_a_record_that_was_processed_before(bool extractsTimestamps) =>
        Simulation.RunAsync(1, Simulated.OneNode, async world =>
        {
            var isUnauthorized = false;
            var values = Serdes.From<string>(
                value => Encoding.UTF8.GetBytes(value),
                bytes => isUnauthorized || bytes[0] == '!' ? throw new InvalidOperationException("Rejected.") : Encoding.UTF8.GetString(bytes)
            );
            await world.ProduceAsync([("a", "row"), ("a", "!"), ("b", "!"), ("c", "row")]);
            await using (await StartAsync())
                await world.ReadUntilAsync<string>(read => read.Contains(("c", "row")));

            isUnauthorized = true;
            await using var restored = await StartAsync();
            while (restored.State != KafkaStreamsState.Running)
                await Task.Delay(TimeSpan.FromSeconds(1), world.Time);
            isUnauthorized = false;
            Assert.Equal([KeyValuePair.Create("a", "row"), KeyValuePair.Create("c", "row")], restored.Store<string, string>("rows").All());

            async Task<KafkaStreams> StartAsync()
            {
                var options = new StreamsOptions
                {
                    ApplicationId = "app",
                    BootstrapServers = [world.BootstrapServers],
                    TopologyOptimization = TopologyOptimization.All,
                    OnFailedRecord = (_, _) => FailureResponse.Continue,
                    OnUncaughtException = _ =>
                    {
                        isUnauthorized = false;
                        return UncaughtExceptionResponse.ReplaceThread;
                    },
                };
                var builder = new StreamsBuilder();
                var consumed = new Consumed<string, string> { Values = values, TimestampExtractor = extractsTimestamps ? (_, _, time) => time : null };
                builder.Table("in", consumed, new() { Name = "rows" }).ToStream().To("out");
                var streams = new KafkaStreams(builder.Build(options), options, world.Environment);
                await streams.StartAsync();
                return streams;
            }
        });

    private static void MarkCopyAsInterrupted(TestBed cluster, string inputOffsets = "in=1")
    {
        using var store = RocksDbStores.In(cluster.Folder).Open(new StoreSpec("app", "0_0", "counts"));
        ((IPersistentEntries)store).BeginCopy(inputOffsets);
    }

    private static void Table(StreamsBuilder builder) => builder.Table<string, string>("in", materialized: new() { Name = "rows" }).ToStream().To("out");

    private static void Count(StreamsBuilder builder, bool isLogged)
    {
        var grouped = builder.Stream<string, string>("in").GroupByKey();
        grouped.WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromDays(1))).Count(new() { Name = "windows", IsLogged = isLogged });
        grouped.Count(new() { Name = "counts", IsLogged = isLogged }).ToStream().To("out");
    }

    private async Task CountAsync(TestBed cluster, bool isLogged, long expected)
    {
        await cluster.WriteAsync("in", ("a", "x"));
        await using var streams = await StartAsync(cluster, builder => Count(builder, isLogged));
        await cluster.ReadUntilAsync("out", ("a", expected));
    }

    private async Task<KafkaStreams> StartAsync(TestBed cluster, Action<StreamsBuilder> define, Func<StreamsOptions, StreamsOptions>? configure = null)
    {
        var builder = new StreamsBuilder();
        define(builder);
        var options = new StreamsOptions
        {
            ApplicationId = "app",
            BootstrapServers = [cluster.Bootstrap],
            CommitInterval = TimeSpan.FromMilliseconds(100),
            StoreEngine = RocksDbStores.In(cluster.Folder),
        };
        options = configure?.Invoke(options) ?? options;
        var streams = new KafkaStreams(builder.Build(options), options, new TestLog((name, _) => _events.Enqueue(name)).Environment);
        await streams.StartAsync(TestContext.Current.CancellationToken);
        await TestBed.WaitUntilRunningAsync(streams);
        return streams;
    }
}
