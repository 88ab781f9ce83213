using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>Wall-clock directories and rotation make every replay produce different files, so only the protocol can prevent duplicates.</summary>
public sealed class CommitProtocolTests
{
    private const int Records = 23;

    private static readonly string[] WallClock =
    [
        "flush.size=7",
        "partitioner.class=TimeBasedPartitioner",
        "partition.duration.ms=1000",
        "path.format=HH-mm-ss",
        "rotate.schedule.interval.ms=3000",
    ];

    private static readonly string[] Values = [.. Enumerable.Range(0, Records).Select(n => $$"""{"n":{{n}}}""")];

    public enum Fault
    {
        Outage,
        Crash,
        Zombie,
    }

    public enum StoreKind
    {
        FileSystem,
        ObjectStore,
        ObjectStoreWithoutDelete,
    }

    public static MatrixTheoryData<Fault, StoreKind> Faults => new(Enum.GetValues<Fault>(), Enum.GetValues<StoreKind>());

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task A_fault_at_any_step_stores_each_record_once(Fault fault, StoreKind kind)
    {
        for (var failingStep = 0; ; failingStep++)
        {
            var (store, clock, steps, group) = (Create(kind), new ManualClock(), 0, new Group());
            var view = ViewOf(store);
            view.Step = async () =>
            {
                var step = steps++;
                if (fault == Fault.Zombie && step == failingStep)
                    await RunAsync(store, clock, group, polls: 100);
                else if (fault == Fault.Crash ? step >= failingStep : step == failingStep)
                    throw new IOException("injected");
            };
            await RunAsync(view, clock, group, polls: 30);
            if (fault == Fault.Crash)
                await RunAsync(store, clock, group, polls: 100);
            AssertExactlyOnce(store, $"step {failingStep}");
            if (steps > failingStep)
                continue;
            Assert.True(failingStep > 80, $"only {failingStep} steps were covered");
            return;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_crash_while_committing_to_a_locked_file_name_still_stores_each_record_once(bool isUnlockedBeforeRestart)
    {
        const string locked = "topics/t/partition=0/t+0+0000000000.json";
        for (var failingStep = 0; ; failingStep++)
        {
            var (store, steps) = (new MemoryStore { Reserved = isUnlockedBeforeRestart ? [] : [locked] }, 0);
            var view = new MemoryStore(store.Files) { Reserved = [locked] };
            view.Step = () => steps++ >= failingStep ? throw new IOException("injected") : Task.CompletedTask;
            var isComplete = await (await TaskDriver.StartAsync(view, ["flush.size=2"])).TryPollAsync(2);

            // The replay has another size, so that its file cannot be mistaken for the first one.
            var task = await TaskDriver.StartAsync(store, ["flush.size=1"]);
            Assert.True(await task.TryPollAsync(3));
            Assert.Equal(Values.Take(3), store.Lines.Order(StringComparer.Ordinal));
            if (isComplete)
                return;
        }
    }

    [Fact]
    public async Task An_object_store_completes_a_commit_that_the_first_release_staged_as_objects()
    {
        for (var failingStep = 0; ; failingStep++)
        {
            var (store, clock, steps, group) = (new SimulatedObjectStore(), new ManualClock(), 0, new Group());
            await RunAsync(
                new MemoryStore(store.Files) { Step = () => steps++ >= failingStep ? throw new IOException("injected") : Task.CompletedTask },
                clock,
                group,
                polls: 30
            );
            await RunAsync(store, clock, group, polls: 100);
            AssertExactlyOnce(store, $"step {failingStep}");
            if (steps <= failingStep)
                return;
        }
    }

    [Fact]
    public async Task The_records_of_a_committed_upload_that_a_lifecycle_rule_has_aborted_are_written_again()
    {
        for (var failingStep = 0; ; failingStep++)
        {
            var (store, steps) = (new SimulatedObjectStore(), 0);
            var view = new SimulatedObjectStore(store) { Step = () => steps++ >= failingStep ? throw new IOException("injected") : Task.CompletedTask };
            var isComplete = await (await TaskDriver.StartAsync(view, ["flush.size=2"])).TryPollAsync(2);
            store.Uploads.Clear();
            Assert.True(await (await TaskDriver.StartAsync(store, ["flush.size=1"])).TryPollAsync(3));
            Assert.Equal(Values.Take(3), store.Lines.Order(StringComparer.Ordinal));
            if (isComplete)
                return;
        }
    }

    [Theory]
    [InlineData(StoreKind.FileSystem)]
    [InlineData(StoreKind.ObjectStore)]
    [InlineData(StoreKind.ObjectStoreWithoutDelete)]
    public async Task Concurrent_tasks_for_one_partition_store_each_record_once_under_random_failures(StoreKind kind)
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var (store, clock, group, random) = (Create(kind), new ManualClock(), new Group(), new Random(seed));
            List<TaskCompletionSource> suspended = [];

            // Without a synchronization context, continuations run inline and the seed determines the schedule.
            await Task.Run(() =>
            {
                var owners = Enumerable.Range(0, 3).Select(_ => RunAsync(ViewOf(store, Suspend), clock, group, 12)).ToList();
                while (suspended.Count > 0)
                {
                    // Mostly the latest operation, so that the other owners stall for several commits.
                    var next = suspended[random.Next(20) == 0 ? random.Next(suspended.Count) : suspended.Count - 1];
                    suspended.Remove(next);
                    if (random.Next(60) == 0)
                        next.SetException(new IOException("injected"));
                    else
                        next.SetResult();
                }

                return Task.WhenAll(owners);
            });
            await RunAsync(store, clock, group, polls: 100);
            AssertExactlyOnce(store, $"seed {seed}");
            Assert.True(
                kind != StoreKind.FileSystem || store.Files.Count == store.DataFiles.Count + 2,
                $"seed {seed} left more than one log entry and generation, or staged files"
            );

            Task Suspend()
            {
                suspended.Add(new TaskCompletionSource());
                return suspended[^1].Task;
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Failed_uploads_do_not_accumulate(bool failsDeletes)
    {
        var store = new MemoryStore();
        var task = await TaskDriver.StartAsync(store, ["flush.size=1"]);
        await task.PutAsync();
        var hasFailed = false;
        store.Step = () =>
        {
            hasFailed = Staged() > 0 && (failsDeletes || !hasFailed);
            return hasFailed ? throw new IOException("full") : Task.CompletedTask;
        };
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.False(await task.TryPollAsync(1));
            Assert.Equal(failsDeletes ? 1 : 0, Staged());
        }

        store.Step = () => Task.CompletedTask;
        Assert.True(await task.TryPollAsync(1));
        Assert.Equal((0, Values[0]), (Staged(), Assert.Single(store.Lines)));

        int Staged() => store.Files.Keys.Count(path => path.Contains("/staged/", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_rebalance_commits_the_open_files()
    {
        var store = new MemoryStore();
        var task = await TaskDriver.StartAsync(store, []);
        await task.PutJsonAsync("1", "2");
        Assert.Equal(0, await task.PreCommitAsync());
        await task.CloseAsync();
        Assert.Equal(["1", "2"], store.Lines);

        var next = await TaskDriver.StartAsync(store, ["flush.size=1"]);
        await next.PutJsonAsync("1", "2", "3");
        Assert.Equal(["1", "2", "3"], store.Lines);
        Assert.Equal(3, await next.PreCommitAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"id\":\"a\",\"progr")]
    public async Task A_damaged_commit_log_does_not_stop_the_partition(string content)
    {
        var store = new MemoryStore();
        store.Files[$"{TaskDriver.CommitDirectory}/log/0000000000000000007"] = System.Text.Encoding.UTF8.GetBytes(content);
        var task = await TaskDriver.StartAsync(store, ["flush.size=1"]);
        await task.PutAsync(task.Record(40, 1L));
        Assert.Equal(["topics/t/partition=0/t+0+0000000040.json"], store.DataFiles);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_recreated_topic_is_stored_without_replacing_the_old_files(bool restarts)
    {
        var store = new MemoryStore();
        var task = await TaskDriver.StartAsync(store, ["flush.size=2"]);
        await task.PutJsonAsync("1", "2");
        if (restarts)
            task = await TaskDriver.StartAsync(store, ["flush.size=2"]);
        await task.PutAsync(task.Record(0, 3L) with { Timestamp = restarts ? 100 : 0 }, task.Record(1, 4L));
        Assert.Equal(["1", "2", "3", "4"], store.Lines.Order());
        Assert.Contains("topics/t/partition=0/t+0+0000000000-1.json", store.DataFiles);
    }

    [Fact]
    public async Task After_migration_the_S3_sink_resumes_at_the_group_offset_and_replaces_an_uncommitted_file()
    {
        var store = new MemoryStore();
        store.Files["topics/t/partition=0/t+0+0000000000.json"] = "0\n1\n"u8.ToArray();
        store.Files["topics/t/partition=0/t+0+0000000002.json"] = "2\n3\n"u8.ToArray();
        var task = await TaskDriver.StartAsync(store, ["flush.size=2"]);
        task.Position = 2;
        await task.PutJsonAsync("2", "3", "4", "5");
        Assert.Equal(["0", "1", "2", "3", "4", "5"], store.Lines);
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData("\u0005BEGIN\0Zhdfs://n/topics/+tmp/t/k=b/1f_tmp.json\0Zhdfs://n/topics/t/k=b/t+0+0000000002+00", 2)]
    [InlineData("\u0005BEGIN\0Zhdfs://n/topics/+tmp/t/k=b/1f_tmp.json\0Zhdfs://n/topics/t/k=b/t+0+0000000002+0000000002.json\0\u0003END", 3)]
    public async Task After_migration_the_HDFS_sink_completes_renames_from_the_WAL_and_resumes_after_the_last_file(string writeAheadLog, int nextOffset)
    {
        var store = new MemoryStore();
        store.Files["topics/t/k=a/t+0+0000000000+0000000001.json"] = "0\n1\n"u8.ToArray();
        store.Files["topics/t/k=a/t+1+0000000000+0000000099.json"] = [];
        store.Files["topics/+tmp/t/k=b/1f_tmp.json"] = "2\n"u8.ToArray();
        store.Files["logs/t/0/log"] = System.Text.Encoding.UTF8.GetBytes(writeAheadLog);
        var task = await TaskDriver.StartAsync(store, [], SinkFlavor.Hdfs);
        task.Position = nextOffset;
        await task.PutAsync();
        Assert.Equal(nextOffset, task.Position);
        await task.PutValuesAsync(Enumerable.Range(nextOffset, 4 - nextOffset).Cast<object?>());
        await task.CloseAsync();
        Assert.Equal(["0", "1", "2", "3"], store.Lines);
    }

    [Fact]
    public async Task The_HDFS_sink_does_not_resume_after_files_whose_topic_is_unknown()
    {
        var store = new MemoryStore();
        store.Files["topics/t/partition=0/t+0+0000000000+0000000099.json"] = [];
        store.Files["topics/t/partition=0/t+0+0000000000+0000000004-1.json"] = [];
        var task = await TaskDriver.StartAsync(store, ["flush.size=1"], SinkFlavor.Hdfs);
        await task.PutAsync();
        await task.PutJsonAsync("5");
        Assert.Contains("topics/t/partition=0/t+0+0000000000+0000000000.json", store.DataFiles);
    }

    [Fact]
    public async Task The_offset_recovered_from_existing_files_overrides_a_higher_group_offset_until_the_first_commit()
    {
        var store = new MemoryStore();
        store.Files["topics/t/partition=0/t+0+0000000000+0000000004.json"] = [];
        foreach (var expected in new[] { 5, 5, 50 })
        {
            var task = await TaskDriver.StartAsync(store, ["flush.size=1"], SinkFlavor.Hdfs);
            task.Position = 50;
            await task.PutAsync();
            Assert.Equal(expected, task.Position);
            if (store.Files.Keys.Any(path => path.EndsWith("/log/0000000000000000002", StringComparison.Ordinal)))
                await task.PutJsonAsync("5");
        }
    }

    private static SimulatedFileStore Create(StoreKind kind) =>
        kind == StoreKind.FileSystem ? new MemoryStore() : new SimulatedObjectStore { MayDelete = kind == StoreKind.ObjectStore };

    private static SimulatedFileStore ViewOf(SimulatedFileStore store, Func<Task>? step = null)
    {
        SimulatedFileStore view = store is SimulatedObjectStore objects ? new SimulatedObjectStore(objects) : new MemoryStore(store.Files);
        view.Step = step ?? view.Step;
        return view;
    }

    private static async Task RunAsync(SimulatedFileStore store, ManualClock clock, Group group, int polls)
    {
        var task = await TaskDriver.StartAsync(store, WallClock, clock: clock);
        task.Position = group.Offset;
        for (var poll = 0; poll < polls; poll++)
        {
            clock.Now += TimeSpan.FromMilliseconds(1100);
            var isAccepted = await task.TryPollAsync(Records);
            var offset = await task.PreCommitAsync();
            Assert.Empty(Values.Take((int)offset).Except(store.Lines));
            if (poll % 3 == 2)
                group.Offset = offset;
            if (isAccepted && offset == Records)
                return;
        }
    }

    private static void AssertExactlyOnce(SimulatedFileStore store, string scenario) =>
        Assert.True(store.Lines.Order().SequenceEqual(Values.Order()), $"{scenario}: {string.Join(' ', store.Lines)}");

    private sealed class Group
    {
        public long Offset { get; set; }
    }
}
