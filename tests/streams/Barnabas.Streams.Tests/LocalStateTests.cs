using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Client.Serialization;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Streams.Groups;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;
using Barnabas.Testing;

namespace Barnabas.Streams.Tests;

/// <summary>State on disk across restarts, rebalances and failures of an application.</summary>
public sealed class LocalStateTests
{
    [Fact]
    public async Task A_store_without_a_changelog_is_reused_after_a_restart()
    {
        await using var cluster = await StartClusterAsync(partitions: 1);
        foreach (var count in (long[])[2, 4])
        {
            await using var streams = await cluster.RunAsync(
                "unlogged",
                builder => builder.Stream<string, string>("in").GroupByKey().Count(new() { Name = "counts", IsLogged = false }).ToStream().To("out"),
                OnDisk(cluster)
            );
            await cluster.WriteAsync("in", ("a", "1"), ("a", "2"));
            await cluster.ReadUntilAsync<string, long>("out", ("a", count));
        }
    }

    [Fact]
    public async Task Restoration_reads_only_missing_records_and_reports_progress_through_the_listener_and_the_lag_API_and_metrics()
    {
        await using var cluster = await StartClusterAsync(partitions: 1);
        await cluster.WriteAsync("in", ("a", "1"), ("b", "2"), ("c", "3"));
        await using (await cluster.RunAsync("reported", Count, OnDisk(cluster)))
            await cluster.ReadUntilAsync<string, long>("out", ("c", 1));

        foreach (var (directory, restored) in new[] { ("one", 0), ("empty", 3) })
        {
            var listener = new Listener();
            await using var streams = await cluster.RunAsync("reported", Count, options =>
                OnDisk(cluster, directory)(options) with
                {
                    RestoreListener = listener,
                }
            );
            await TestBed.WaitUntilRunningAsync(streams);
            Assert.Equal([$"start {3 - restored} 3", $"end {restored}"], listener.Calls.Where(call => !call.StartsWith("batch", StringComparison.Ordinal)));
            Assert.Equal(restored > 0, listener.Calls.Any(call => call.StartsWith("batch 3", StringComparison.Ordinal)));
            Assert.Equal([new StoreLag("counts", 0, 3, 3)], await streams.AllLocalStorePartitionLagsAsync(TestContext.Current.CancellationToken));
            var gauges = ReadGauges("reported");
            Assert.Equal((3, 0), (gauges["kafka.streams.store.keys"], gauges["kafka.streams.store.changelog.lag"]));
            Assert.All(["store.disk.usage", "store.memory.usage", "block.cache.usage"], name => Assert.True(gauges["kafka.streams." + name] > 0, name));
        }
        Assert.Empty(ReadGauges("reported"));
    }

    [Fact]
    public async Task A_store_is_discarded_if_its_changelog_was_recreated_with_the_same_end_offset()
    {
        await using var cluster = await StartClusterAsync(partitions: 1);
        await cluster.WriteAsync("in", ("old", "1"));
        await using (await cluster.RunAsync("reset", Count, OnDisk(cluster)))
            await cluster.ReadUntilAsync<string, long>("out", ("old", 1));
        await cluster.Admin.DeleteTopicsAsync(["reset-counts-changelog"], cancellationToken: TestContext.Current.CancellationToken);
        await Wait.UntilAsync(async () => !(await cluster.ListTopicsAsync()).Contains("reset-counts-changelog"));
        await cluster.WriteAsync("in", ("new", "2"));
        await using (await cluster.RunAsync("reset", Count, OnDisk(cluster, "two")))
            await cluster.ReadUntilAsync<string, long>("out", ("new", 1));

        await using var streams = await cluster.RunAsync("reset", Count, OnDisk(cluster));
        await TestBed.WaitUntilRunningAsync(streams);
        Assert.Equal(["new"], streams.Store<string, long>("counts").All().Select(row => row.Key));
    }

    [Fact]
    public async Task The_stores_of_tasks_that_moved_away_are_deleted_after_the_delay()
    {
        await using var cluster = await StartClusterAsync(partitions: 2);
        await using var first = await cluster.RunAsync("moved", Count, options => OnDisk(cluster)(options) with { StateCleanupDelay = TimeSpan.Zero });
        await TestBed.WaitUntilRunningAsync(first);
        Assert.Equal(2, TasksIn("one").Length);
        await using var second = await cluster.RunAsync("moved", Count, OnDisk(cluster, "two"));
        await TestBed.WaitUntilRunningAsync(second);
        await Wait.UntilAsync(() => TasksIn("one").Length == 1);
        Assert.Equal(["0_0", "0_1"], TasksIn("one").Concat(TasksIn("two")).Select(Path.GetFileName).Order());

        string[] TasksIn(string directory) => Directory.GetDirectories(Path.Combine(cluster.Folder, directory, "moved"));
    }

    [Fact]
    public async Task A_corrupt_store_bypasses_the_record_handler_and_is_restored_by_a_new_thread()
    {
        await using var cluster = await StartClusterAsync(partitions: 1);
        await cluster.WriteAsync("in", ("a", "1"));
        await using (await cluster.RunAsync("corrupt", Count, OnDisk(cluster)))
            await cluster.ReadUntilAsync<string, long>("out", ("a", 1));
        using (var table = File.OpenWrite(Directory.GetFiles(cluster.Folder, "*.sst", SearchOption.AllDirectories).Single()))
            table.Write(new byte[8]);

        var failures = new ConcurrentQueue<string>();
        await using var streams = await cluster.RunAsync("corrupt", Count, options =>
            OnDisk(cluster)(options) with
            {
                OnFailedRecord = (_, _) => Note("record", FailureResponse.Continue),
                OnUncaughtException = error => Note(error.GetType().Name, UncaughtExceptionResponse.ReplaceThread),
            }
        );
        await cluster.WriteAsync("in", ("a", "2"));
        await cluster.ReadUntilAsync<string, long>("out", ("a", 2));
        Assert.Equal([nameof(StateStoreException)], failures);

        T Note<T>(string failure, T response)
        {
            failures.Enqueue(failure);
            return response;
        }
    }

    [Theory]
    [InlineData(ProcessingGuarantee.AtLeastOnce, "counts")]
    [InlineData(ProcessingGuarantee.ExactlyOnceV2, "")]
    public async Task Only_stores_that_can_safely_replay_their_changelog_keep_a_checkpoint_file_while_running(ProcessingGuarantee guarantee, string expected)
    {
        await using var cluster = await StartClusterAsync(partitions: 1);
        await cluster.WriteAsync("in", ("a", "1"));
        await using (await StartAsync())
            await cluster.ReadUntilAsync<string, long>("out", ("a", 1));
        Assert.Equal(2, StoresWithCheckpoint().Count());

        await using var streams = await StartAsync();
        await TestBed.WaitUntilRunningAsync(streams);
        Assert.Equal(expected, string.Join(' ', StoresWithCheckpoint()));

        IEnumerable<string> StoresWithCheckpoint() =>
            new DirectoryInfo(cluster.Folder)
                .GetFiles("checkpoint", SearchOption.AllDirectories)
                .Where(file => file.Length > 0)
                .Select(file => file.Directory!.Name);

        Task<KafkaStreams> StartAsync() =>
            cluster.RunAsync(
                "replay",
                builder =>
                {
                    var counts = builder.Stream<string, string>("in").GroupByKey().Count(new() { Name = "counts" });
                    counts.ToStream().To("out");
                    counts.Suppress(Suppressed.UntilTimeLimit(TimeSpan.FromHours(1), BufferConfig.Unbounded));
                },
                options => OnDisk(cluster)(options) with { ProcessingGuarantee = guarantee }
            );
    }

    [Fact]
    public async Task A_closed_window_stays_closed_after_a_restart()
    {
        var start = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 * 60);
        await using var cluster = await StartClusterAsync(partitions: 1);
        await cluster.WriteAsync("in", start, ("a", "1"), ("a", "2"));
        await cluster.WriteAsync("in", start.AddMinutes(1), ("b", "3"));
        await using (await StartAsync())
            await cluster.ReadUntilAsync<string, long>("out", ("a", 2));

        await cluster.WriteAsync("in", start, ("a", "late"));
        await cluster.WriteAsync("in", start.AddMinutes(2), ("c", "4"));
        await using var streams = await StartAsync();
        Assert.Equal([("a", 2L), ("b", 1L)], (await cluster.ReadAsync<string, long>("out", 2)).Select(record => (record.Key, record.Value)));

        Task<KafkaStreams> StartAsync() =>
            cluster.RunAsync(
                "closed",
                builder =>
                    builder
                        .Stream<string, string>("in")
                        .GroupByKey()
                        .WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1)))
                        .Count()
                        .Suppress(Suppressed.UntilWindowCloses())
                        .ToStream((window, _) => window.Key)
                        .To("out"),
                OnDisk(cluster)
            );
    }

    [Fact]
    public async Task A_global_table_resumes_from_disk_and_passes_the_source_topic_name_to_its_serde()
    {
        await using var cluster = await StartClusterAsync(partitions: 3);
        var seen = new RecordingSerde();
        foreach (
            var keys in (string[][])
                [
                    ["a", "b", "c", "d"],
                    ["e"],
                ]
        )
        {
            seen.Topics.Clear();
            await cluster.WriteAsync("in", [.. keys.Select(key => ((string?)key, "row"))]);
            await using var streams = await cluster.RunAsync(
                "global",
                builder => builder.GlobalTable<string, string>("in", new() { Values = Serdes.From<string>(seen, seen) }, new() { Name = "rows" }),
                OnDisk(cluster)
            );
            Assert.Equal(Enumerable.Repeat("in", keys.Length), seen.Topics);
            Assert.Equal(keys[^1][0] - 'a' + 1, streams.Store<string, string>("rows").All().Count());
        }
    }

    [Fact]
    public async Task A_store_write_from_another_thread_fails_the_application()
    {
        await using var cluster = await StartClusterAsync(partitions: 1);
        await using var streams = await cluster.RunAsync("misuse", builder =>
        {
            builder.AddStateStore(Stores.KeyValue<string, string>("rows"));
            builder.Stream<string, string>("in").Process(() => new WritingElsewhere(), ["rows"]);
        });
        await cluster.WriteAsync("in", ("a", "1"));
        Assert.Contains("another thread", (await Assert.ThrowsAsync<InvalidOperationException>(() => streams.Completion)).Message);
    }

    [Fact]
    public void A_dead_letter_downstream_of_Suppress_contains_the_source_record()
    {
        var builder = new StreamsBuilder();
        builder
            .Stream<string, string>("in")
            .GroupByKey()
            .WindowedBy(TimeWindows.OfSizeWithNoGrace(TimeSpan.FromMinutes(1)))
            .Count()
            .Suppress(Suppressed.UntilWindowCloses())
            .ToStream()
            .Filter((_, count) => count > 0 ? throw new FormatException() : false);
        var options = new StreamsOptions
        {
            ApplicationId = "test",
            BootstrapServers = [],
            DeadLetterTopic = "dead",
        };
        using var driver = new TopologyTestDriver(builder.Build(), options with { OnFailedRecord = (_, _) => FailureResponse.Continue });
        driver.CreateInputTopic<string, string>("in").PipeInput("a", "first", DateTimeOffset.UnixEpoch);
        driver.CreateInputTopic<string, string>("in").PipeInput("b", "second", DateTimeOffset.UnixEpoch.AddMinutes(1));
        Assert.Equal(("a", "first"), driver.CreateOutputTopic<string, string>("dead").ReadKeyValue());
    }

    [Theory]
    [InlineData("2:9|0:9|1:9", "2|0|1")]
    [InlineData("0:5 1:5 2:9|0:9|1:9", "2|0|1")]
    [InlineData("0:9 1:9 2:9|0:9|1:9", "2|0|1")]
    [InlineData("*0 *1 *2|0:3|1:3", "2|0|1")]
    [InlineData("0:9 1:9||1:4", "0|2|1")]
    public void A_task_is_assigned_to_the_member_with_its_most_recent_state_on_disk(string state, string expected)
    {
        var members = state
            .Split('|')
            .Select(text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(
                (tasks, number) =>
                    new MemberTaskAssignment(
                        $"{number}",
                        tasks.Where(task => task[0] == '*').Select(task => new TaskId(0, task[1] - '0')).ToHashSet(),
                        new HashSet<TaskId>()
                    )
                    {
                        OnDisk = tasks.Where(task => task[0] != '*').ToDictionary(task => new TaskId(0, task[0] - '0'), task => (long)task[2]),
                    }
            )
            .ToList();
        StickyTaskAssignor.Assign([new(0, 0), new(0, 1), new(0, 2)], members, _ => 0, _ => false);
        Assert.Equal(expected, string.Join('|', members.Select(member => member.Active.Single().Partition)));
    }

    [Fact]
    public void The_memory_budget_is_divided_and_validated()
    {
        var options = StreamsOptions.Parse(
            new Dictionary<string, string>
            {
                ["application.id"] = "test",
                ["bootstrap.servers"] = "localhost:1",
                ["state.memory.max.bytes"] = "100000000",
                ["state.cleanup.delay.ms"] = "2000",
            }
        );
        Assert.Equal((25_000_000, 75_000_000, TimeSpan.FromSeconds(2)), (options.RecordCacheBytes, options.EngineMemoryBytes, options.StateCleanupDelay));
        Assert.Equal(100_000_000, (options with { CacheMaxBytes = 0 }).EngineMemoryBytes);
        var defaults = options with { StateMemoryMaxBytes = null };
        Assert.Equal((64L << 20, 96L << 20), (defaults.RecordCacheBytes, defaults.EngineMemoryBytes));
        Assert.Throws<ConfigException>((options with { StateMemoryMaxBytes = 256 }).Validate);

        var builder = new StreamsBuilder();
        Count(builder);
        var engine = RocksDbStores.In("unused", new() { PerStore = new Dictionary<string, string> { ["cuonts"] = "compression=kZSTD" } });
        Assert.Contains("cuonts", Assert.Throws<ConfigException>(() => new KafkaStreams(builder.Build(), options with { StoreEngine = engine })).Message);
    }

    private static void Count(StreamsBuilder builder) =>
        builder.Stream<string, string>("in").GroupByKey().Count(new() { Name = "counts" }).ToStream().To("out");

    private static Func<StreamsOptions, StreamsOptions> OnDisk(TestBed cluster, string directory = "one") =>
        options => options with { StoreEngine = RocksDbStores.In(Path.Combine(cluster.Folder, directory)) };

    private static Task<TestBed> StartClusterAsync(int partitions) => TestBed.StartAsync(("in", partitions), ("out", 1));

    private static Dictionary<string, long> ReadGauges(string application)
    {
        var gauges = new Dictionary<string, long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument is ObservableGauge<long> { Meter.Name: StreamsTelemetry.Name })
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, tags, _) =>
            {
                if (tags.Contains(new KeyValuePair<string, object?>("application.id", application)))
                    gauges.Add(instrument.Name, value);
            }
        );
        listener.Start();
        listener.RecordObservableInstruments();
        return gauges;
    }

    private sealed class Listener : IStateRestoreListener
    {
        public ConcurrentQueue<string> Calls { get; } = new();

        public void OnRestoreStart(TopicPartition changelog, string store, long startOffset, long endOffset) =>
            Calls.Enqueue($"start {startOffset} {endOffset}");

        public void OnBatchRestored(TopicPartition changelog, string store, long nextOffset, long records) => Calls.Enqueue($"batch {nextOffset} {records}");

        public void OnRestoreEnd(TopicPartition changelog, string store, long records) => Calls.Enqueue($"end {records}");
    }

    /// <summary>Records the topic of each value that it serializes.</summary>
    private sealed class RecordingSerde : ISerializer<string>, IDeserializer<string?>
    {
        public ConcurrentQueue<string> Topics { get; } = new();

        public bool Serialize(string data, System.Buffers.IBufferWriter<byte> output, SerializationContext context)
        {
            Topics.Enqueue(context.Topic);
            return Serdes.For<string>().Serializer.Serialize(data, output, context);
        }

        public string? Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) =>
            Serdes.For<string>().Deserializer.Deserialize(data, isNull, context);
    }

    private sealed class WritingElsewhere : IProcessor<string, string, string, string>
    {
        private IKeyValueStore<string, string> _rows = null!;

        public void Open(IProcessorContext<string, string> context) => _rows = context.Store<IKeyValueStore<string, string>>("rows");

        public void Process(in Record<string, string> record) => _ = Task.Run(() => _rows.Put("key", "value"));
    }
}
