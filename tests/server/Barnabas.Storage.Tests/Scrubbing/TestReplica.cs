using Barnabas.Protocol;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Scrubbing;
using Barnabas.Storage.Simulation;
using Barnabas.Storage.Tests.Support;
using Barnabas.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Storage.Tests.Scrubbing;

/// <summary>One replica of a partition on a simulated disk, which can be restarted, scrubbed and repaired from others.</summary>
internal sealed class TestReplica : IDisposable
{
    /// <summary>The size of each batch of <see cref="Filled"/>.</summary>
    public const int BatchBytes = 100;

    private readonly StorageFixture _fixture;
    private readonly LogConfig _config;

    public TestReplica(LogConfig config, int seed = 1)
    {
        (_fixture, _config) = (new(seed), config);
        Observed = new(Disk);
        Start();
    }

    public SimulatedDisk Disk => _fixture.Disk;

    public ObservedDisk Observed { get; }

    public ManualTime Time => _fixture.Time;

    public RecordingLogger Logger { get; } = new();

    /// <summary>The other copies of the log, as the next <see cref="Start"/> sees them.</summary>
    public Redundancy Redundancy { get; set; } = Redundancy.InSyncReplica;

    public LogServices Services { get; private set; } = null!;

    public LogManager Manager { get; private set; } = null!;

    public UnifiedLog Log => Manager.GetOrCreateLog(StorageFixture.Partition, StorageFixture.TopicId, _config);

    public List<DamagedSegment> Damage => Services.Faults.Damaged.List();

    /// <summary>Creates a flushed log with 50 batches in segments that start at offsets 0, 20 and 40. The leader epoch changes at offset 30.</summary>
    public static TestReplica Filled(int seed = 1, int firstEpoch = 3)
    {
        var replica = new TestReplica(StorageFixture.Small, seed);
        for (var i = 0; i < 50; i++)
            replica.Log.AppendAsLeader(Batches.At(replica.Time.NowMs + i, $"{i, 31}"), i < 30 ? firstEpoch : firstEpoch + 2);
        replica.Log.UpdateHighWatermark(50);
        replica.Log.Flush();
        replica.Manager.Checkpoint();
        return replica;
    }

    public static string PathOf(long baseOffset, string suffix = ".log") => "/data/t-0/" + LogFileNames.ForOffset(baseOffset, suffix);

    public void Start()
    {
        Services = StorageFixture.ServicesOn(Observed, Time, _fixture.Decompression, new StorageWorkers(Time, NullLogger.Instance, 0), logger: Logger);
        var options = new LogManagerOptions
        {
            LogDirs = [StorageFixture.LogDir],
            DefaultConfig = _config,
            RecoveryThreadsPerDataDir = 0,
        };
        Manager = new(options, Services) { AssignmentOf = _ => new ReplicaAssignment(StorageFixture.TopicId, Redundancy) };
        Manager.Startup();
    }

    /// <summary>Shuts down cleanly, or ends the process.</summary>
    public void Stop(bool isClean)
    {
        if (isClean)
            Manager.Shutdown();
        else
            Manager.Dispose();
    }

    public void DeleteFiles(Func<string, bool> isNameSelected)
    {
        foreach (var file in Disk.List("/data/t-0").Where(file => isNameSelected(file.Name)))
            Disk.DeleteFile($"/data/t-0/{file.Name}");
    }

    public DirectoryScrubber NewScrubber(long intervalMs, long bytesPerSecond = long.MaxValue) =>
        new(Services, Manager.Directories[0].State, () => Manager.Logs, new(intervalMs, bytesPerSecond));

    /// <summary>Runs one pass.</summary>
    public void Scrub()
    {
        Disk.DeleteFile("/data/scrub-checkpoint");
        using var scrubber = NewScrubber(intervalMs: 1000);
        Time.Advance(TimeSpan.FromMilliseconds(1500));
        Assert.True(scrubber.CompletedMs > 0 || Manager.Directories[0].State.IsOffline);
        Assert.Equal(0, Services.BackgroundFailures);
    }

    /// <summary>Repairs the first damaged segment. The peers return the bytes of their files unchecked, as Apache Kafka does.</summary>
    public Task RepairAsync(params TestReplica[] peers) =>
        Log.RepairAsync(Damage[0], [.. Enumerable.Range(0, peers.Length)], (peer, offset) => Task.FromResult(peers[peer].Fetch(offset)), _config.Compact);

    public byte[] Bytes() => [.. Log.Segments.SelectMany(segment => Disk.ReadAllBytes(segment.LogPath).Take(segment.Size))];

    public void Dispose()
    {
        Manager.Dispose();
        _fixture.Dispose();
    }

    public ReplicaRecords Fetch(long offset)
    {
        foreach (var segment in Log.Segments.Skip(Math.Max(0, LocalLog.IndexOfFloor(Log.Segments, offset))))
        {
            using var scanner = segment.Scan();
            while (scanner.MoveNext())
            {
                if (scanner.Header.LastOffset >= offset)
                    return new(Disk.ReadAllBytes(segment.LogPath).Take(segment.Size).Skip((int)scanner.Position).Take(350).ToArray(), Log.HighWatermark);
            }
        }

        throw new KafkaException(ErrorCode.OffsetOutOfRange);
    }
}
