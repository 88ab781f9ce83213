using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Raft.Driver;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage.Disks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Raft.Tests;

public sealed class RaftDriverTests : IDisposable
{
    private static readonly ReplicaKey Self = new(1, new Uuid(3, 4));
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-raft-").FullName;
    private readonly MemoryLog _log = new();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Pending_batches_share_one_flush_and_commit_after_it()
    {
        var driver = Open();
        var listener = new Recorder();
        driver.Register(listener);
        driver.Start();
        driver.Loop.RunPending();
        Assert.Equal(new LeaderAndEpoch(1, 1), listener.Leader);

        var flushes = _log.Flushes;
        Assert.Equal(1, driver.ScheduleAppend(1, [Value("a")]));
        Assert.Equal(3, driver.ScheduleAppend(1, [Value("b"), Value("c")]));
        Assert.Empty(listener.Values);
        driver.Loop.RunPending();
        Assert.Equal(flushes + 1, _log.Flushes);
        Assert.Equal(["a", "b", "c"], listener.Values);
        Assert.Equal(4, driver.HighWatermark);
    }

    [Fact]
    public void An_append_in_the_wrong_epoch_is_rejected()
    {
        var driver = Open();
        Assert.Throws<NotLeaderException>(() => driver.ScheduleAppend(1, [Value("early")]));
        driver.Start();
        driver.Loop.RunPending();
        Assert.Throws<NotLeaderException>(() => driver.ScheduleAppend(2, [Value("a")]));
    }

    [Fact]
    public void A_disk_failure_stops_the_driver_and_commits_nothing()
    {
        var driver = Open();
        var listener = new Recorder();
        driver.Register(listener);
        driver.Start();
        driver.Loop.RunPending();
        _log.SimulateDiskFailure = true;
        driver.ScheduleAppend(1, [Value("lost")]);
        driver.Loop.RunPending();
        Assert.IsType<IOException>(driver.Completion.Exception!.InnerException);
        Assert.Empty(listener.Values);
    }

    /// <summary>Invariants: records delivered to a listener survive a crash in order, and no unappended record appears.</summary>
    [Fact]
    public void Committed_records_survive_any_crash()
    {
        for (var seed = 1; seed <= 100; seed++)
        {
            var random = new Random(seed);
            var log = new MemoryLog();
            List<string> committed = [];
            var number = 0;
            for (var incarnation = 0; incarnation < 4; incarnation++)
            {
                var driver = Open(log);
                var listener = new Recorder();
                driver.Register(listener);
                driver.Start();
                driver.Loop.RunPending();
                Assert.True(listener.Values.Take(committed.Count).SequenceEqual(committed), $"seed {seed}: a committed record is gone after a crash");
                var epoch = listener.Leader.Epoch;
                for (var step = random.Next(20); step > 0; step--)
                {
                    driver.ScheduleAppend(epoch, [.. Enumerable.Range(0, 1 + random.Next(3)).Select(_ => Value($"{number++}"))]);
                    if (random.Next(3) == 0)
                        driver.Loop.RunPending();
                }
                committed = [.. listener.Values];
                log.Crash();
            }
            Directory.Delete(LogDirectory, recursive: true);
        }
    }

    [Fact]
    public void A_listener_receives_the_snapshot_and_then_the_following_log_records()
    {
        var driver = Open();
        driver.Start();
        driver.Loop.RunPending();
        driver.ScheduleAppend(1, [Value("a"), Value("b")]);
        driver.ScheduleAppend(1, [Value("c")]);
        driver.Loop.RunPending();
        using (var writer = driver.CreateSnapshot(new OffsetAndEpoch(3, 1), 99)!)
        {
            writer.Append(Value("a+b"));
            writer.Freeze();
        }
        Assert.Null(driver.CreateSnapshot(new OffsetAndEpoch(3, 1), 99));
        Assert.Throws<ArgumentException>(() => driver.CreateSnapshot(new OffsetAndEpoch(9, 1), 99));

        var second = Open();
        var listener = new Recorder();
        second.Register(listener);
        second.Start();
        second.Loop.RunPending();
        Assert.Equal(["a+b", "c"], listener.Values);
        Assert.Equal(99, listener.SnapshotTimeMs);
    }

    [Fact]
    public void Size_retention_deletes_old_snapshots_and_the_log_below_them()
    {
        var driver = Open(maxBytes: 1);
        driver.Start();
        driver.Loop.RunPending();
        for (var i = 0; i < 4; i++)
        {
            var last = driver.ScheduleAppend(1, [Value($"{i}")]);
            driver.Loop.RunPending();
            using var writer = driver.CreateSnapshot(new OffsetAndEpoch(last + 1, 1), 1)!;
            writer.Append(Value("all"));
            writer.Freeze();
            driver.Loop.RunPending();
        }
        Assert.Equal([new OffsetAndEpoch(5, 1)], SnapshotFiles.List(new PhysicalDisk(), LogDirectory).Keys);
        Assert.Equal(5, _log.StartOffset);
    }

    [Fact]
    public void Open_fails_if_no_voters_are_configured()
    {
        Assert.Throws<RaftConfigurationException>(() => Open(voters: VoterSet.Empty));
    }

    [Fact]
    public void A_damaged_snapshot_is_rejected()
    {
        var driver = Open();
        driver.Start();
        driver.Loop.RunPending();
        driver.ScheduleAppend(1, [Value("a")]);
        driver.Loop.RunPending();
        var id = new OffsetAndEpoch(2, 1);
        using (var writer = driver.CreateSnapshot(id, 1)!)
        {
            writer.Append(Value("a"));
            writer.Freeze();
        }
        var path = Path.Combine(LogDirectory, SnapshotFiles.Name(id));
        var bytes = File.ReadAllBytes(path);
        for (var length = 0; length < bytes.Length; length += 7)
        {
            File.WriteAllBytes(path, bytes[..length]);
            Assert.Throws<InvalidDataException>(() => SnapshotReader.Read(new PhysicalDisk(), path, id));
        }
    }

    [Fact]
    public void An_observer_retries_a_fetch_after_an_unexpected_exception()
    {
        var network = new FaultyNetwork();
        var controller = new Voter(new(2, new Uuid(5, 6)), [new VoterEndpoint("CONTROLLER", "localhost", 9094)], 0, 1);
        var driver = Open(voters: VoterSet.Of(controller), network: network);
        using var loop = driver.Loop;
        driver.Start();
        Assert.True(SpinWait.SpinUntil(HasRetried, TimeSpan.FromSeconds(30)), $"{network.Requests} requests were sent");
        Assert.False(driver.Completion.IsCompleted);

        bool HasRetried()
        {
            loop.RunPending();
            return network.Requests >= 3;
        }
    }

    private string LogDirectory => Path.Combine(_directory, "__cluster_metadata-0");

    private static ReadOnlyMemory<byte> Value(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    private RaftDriver Open(MemoryLog? log = null, VoterSet? voters = null, long maxBytes = -1, IRaftNetwork? network = null) =>
        RaftDriver.Open(
            new RaftOptions
            {
                NodeId = 1,
                DirectoryId = Self.DirectoryId,
                ClusterId = "cluster",
                Endpoints = [new VoterEndpoint("CONTROLLER", "localhost", 9093)],
                Network = network ?? new DeadNetwork(),
                Random = new Random(1),
                LogDirectory = LogDirectory,
                StaticVoters = voters ?? VoterSet.Of(new Voter(Self, [], 0, 1)),
                RetentionMaxBytes = maxBytes,
                RetentionMaxMs = -1,
                OwnThread = false,
            },
            log ?? _log,
            new PhysicalDisk(),
            BufferPool.Shared,
            TimeProvider.System,
            NullLogger.Instance
        );

    private sealed class DeadNetwork : IRaftNetwork
    {
        public Task<TResponse> SendAsync<TResponse>(VoterEndpoint to, IRequest<TResponse> request, TimeSpan timeout, CancellationToken cancellation)
            where TResponse : IResponse, new() => throw new PeerGoneException($"Connection to {to} refused");
    }

    private sealed class FaultyNetwork : IRaftNetwork
    {
        public int Requests { get; private set; }

        public Task<TResponse> SendAsync<TResponse>(VoterEndpoint to, IRequest<TResponse> request, TimeSpan timeout, CancellationToken cancellation)
            where TResponse : IResponse, new() => throw new IOException($"Request {++Requests} failed");
    }

    private sealed class Recorder : IRaftListener
    {
        public List<string> Values { get; } = [];

        public LeaderAndEpoch Leader { get; private set; }

        public long SnapshotTimeMs { get; private set; }

        public void HandleLoadSnapshot(SnapshotReader snapshot)
        {
            Values.Clear();
            Values.AddRange(snapshot.Records.Select(Text));
            SnapshotTimeMs = snapshot.LastContainedLogTimeMs;
        }

        public void HandleCommit(IReadOnlyList<CommittedBatch> batches) => Values.AddRange(batches.SelectMany(b => b.Records).Select(Text));

        public void HandleLeaderChange(LeaderAndEpoch leader) => Leader = leader;

        private static string Text(ReadOnlyMemory<byte> value) => System.Text.Encoding.UTF8.GetString(value.Span);
    }
}
