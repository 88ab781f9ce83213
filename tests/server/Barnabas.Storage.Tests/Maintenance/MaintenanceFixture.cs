using Barnabas.Protocol;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Tests.Compaction;
using Barnabas.Storage.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Storage.Tests.Maintenance;

/// <summary>A log manager with two directories on an observed, simulated disk. New logs go into the first directory.</summary>
internal sealed class MaintenanceFixture : IDisposable
{
    public const string OtherDir = "/other";

    private readonly StorageFixture _storage;
    private readonly LogCleanerOptions _cleaner;

    public MaintenanceFixture(LogConfig? config = null, LogCleanerOptions? cleaner = null, int seed = 1)
    {
        _storage = new StorageFixture(seed);
        _cleaner = cleaner ?? new LogCleanerOptions();
        Config = config ?? Compacted;
        Disk = new ObservedDisk(_storage.Disk);
        Start();
    }

    public static LogConfig Compacted { get; } =
        StorageFixture.Small with
        {
            Compact = true,
            Delete = false,
            MinCleanableRatio = 0,
            DeleteRetentionMs = 1000,
            FileDeleteDelayMs = 0,
        };

    /// <summary>The settings of new logs, and of all logs after a restart.</summary>
    public LogConfig Config { get; set; }

    public ObservedDisk Disk { get; }

    public ManualTime Time => _storage.Time;

    public LogServices Services { get; private set; } = null!;

    public LogManager Manager { get; private set; } = null!;

    public UnifiedLog Log => Manager.GetLog(StorageFixture.Partition)!;

    public UnifiedLog Create(TopicPartition? partition = null, Uuid? topicId = null)
    {
        Manager.Prefer(partition ?? StorageFixture.Partition, Manager.Directories[0]);
        return Manager.GetOrCreateLog(partition ?? StorageFixture.Partition, topicId ?? StorageFixture.TopicId, Config);
    }

    /// <summary>Appends one batch and rolls the segment.</summary>
    public void AppendSegment(UnifiedLog log, params (string? Key, string? Value)[] records)
    {
        KeyedLog.Append(log, KeyedLog.Batch(Time.NowMs, records));
        log.Roll();
    }

    public void Advance(long ms) => Time.Advance(TimeSpan.FromMilliseconds(ms));

    /// <summary>Compacts twice, so that tombstones and markers get their delete horizon and then expire.</summary>
    public void CompactPastDeleteRetention(UnifiedLog log)
    {
        for (var pass = 0; pass < 2; pass++)
        {
            AppendSegment(log, ("filler", "1"));
            while (Manager.Cleaner.CleanFilthiest()) { }

            Advance(Config.DeleteRetentionMs + 1);
        }
    }

    /// <summary>Begins a compaction and takes its steps until the output file exists.</summary>
    public IEnumerator<TimeSpan> BeginCompaction()
    {
        var run = Manager.Cleaner.BeginFilthiest()!;
        var steps = Manager.Cleaner.Steps(run).GetEnumerator();
        while (!Files(run.Log).Any(static name => name.EndsWith(".cleaned", StringComparison.Ordinal)))
            Assert.True(steps.MoveNext());
        return steps;
    }

    public static void Finish(IEnumerator<TimeSpan> steps)
    {
        while (steps.MoveNext()) { }
    }

    public void Move()
    {
        Manager.GetOrCreateFutureLog(StorageFixture.Partition, Manager.Directories[1]);
        while (Manager.CopyToFuture(StorageFixture.Partition) > 0) { }

        Assert.True(Manager.ReplaceWithFuture(StorageFixture.Partition, static _ => { }));
    }

    public string[] Files(UnifiedLog log) => [.. Disk.List(log.Directory).Select(static entry => entry.Name)];

    /// <summary>Simulates a power loss and restarts the log manager.</summary>
    public void Crash(Func<TopicPartition, Uuid, bool>? isStray = null)
    {
        Manager.Dispose();
        _storage.Disk.Crash();
        Start(isStray);
    }

    public void AssertHealthy()
    {
        Assert.All(Manager.Directories, static directory => Assert.Null(directory.State.Failure));
        Assert.Equal((0, 0), (Services.BackgroundFailures, Manager.Cleaner.Status.UncleanablePartitions));
    }

    public void Dispose()
    {
        Disk.Before = null;
        Manager.Dispose();
        Services.Workers.Dispose();
        _storage.Dispose();
    }

    private void Start(Func<TopicPartition, Uuid, bool>? isStray = null)
    {
        Services?.Workers.Dispose();
        Services = StorageFixture.ServicesOn(Disk, Time, _storage.Decompression);
        Manager = new LogManager(
            new LogManagerOptions
            {
                LogDirs = [StorageFixture.LogDir, OtherDir],
                DefaultConfig = Config,
                RecoveryThreadsPerDataDir = 0,
                Cleaner = _cleaner,
            },
            Services
        );
        Manager.Startup(isStray: isStray);
    }
}
