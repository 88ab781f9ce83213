using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Driver;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;
using Barnabas.Storage.Simulation;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Raft.Tests;

/// <summary>Damaged files of a real metadata log, to which a single voter committed ten records in epoch 1 before it was killed.</summary>
public sealed class MetadataRecoveryTests : IDisposable
{
    private const string LogDirectory = "/data/__cluster_metadata-0";
    private const string Segment = LogDirectory + "/00000000000000000000.log";
    private const string QuorumState = LogDirectory + "/quorum-state";
    private const long EndOffset = 11;
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddYears(50));
    private readonly RecordingNetwork _network = new();
    private readonly SimulatedDisk _disk;
    private readonly StorageWorkers _workers;
    private readonly RaftDriver _first;

    public MetadataRecoveryTests()
    {
        _disk = new SimulatedDisk(new Random(1), _time) { WindowsRules = new WindowsFileRules() };
        _workers = new StorageWorkers(_time, NullLogger.Instance, 0);
        _first = Start(voters: 1);
        for (var i = 0; i < 10; i++)
        {
            _first.ScheduleAppend(1, [System.Text.Encoding.UTF8.GetBytes($"value-{i}")]);
            _first.Loop.RunPending();
        }
    }

    public void Dispose() => _workers.Dispose();

    [Fact]
    public void Single_voter_fails_to_start_if_any_byte_of_a_committed_record_is_corrupt()
    {
        var intact = _disk.ReadAllBytes(Segment);
        var batchBytes = intact.AsSpan().IndexOf("value-1"u8) - intact.AsSpan().IndexOf("value-0"u8);
        foreach (var batch in (int[])[intact.Length - (5 * batchBytes), intact.Length - batchBytes])
        {
            // No checksum covers the leader epoch in bytes 12 to 15, and no batch follows the last one to contradict it.
            foreach (var position in Enumerable.Range(0, batchBytes).Where(at => at is < 12 or > 15 || batch + batchBytes < intact.Length))
            {
                byte[] damaged = [.. intact];
                damaged[batch + position] ^= 0x10;
                _disk.EndProcess();
                _disk.WriteAtomically(Segment, damaged);
                Assert.Contains($"{Segment} is corrupt at position {batch}", Assert.Throws<InvalidDataException>(() => Start(voters: 1)).Message);
                Assert.Equal(damaged, _disk.ReadAllBytes(Segment));
            }
        }
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(1, 9)]
    [InlineData(3, 9)]
    [InlineData(1, 10)]
    [InlineData(1, EndOffset)]
    public void Corrupt_byte_below_a_snapshot_loses_no_later_record(int voters, long snapshot)
    {
        Snapshot(snapshot);
        var (files, intact) = (ReadFiles(), _disk.ReadAllBytes(Segment));
        // The last byte of the base offset, the length, the magic and a record, in the first and the last batches below the snapshot.
        foreach (var position in new[] { 1, snapshot - 1 }.SelectMany(offset => new[] { 7, 11, 16, 65 }.Select(at => PositionOf(intact, offset) + at)))
        {
            foreach (var bit in (byte[])[1, 8])
            {
                byte[] damaged = [.. intact];
                damaged[position] ^= bit;
                RestoreFiles(files);
                _disk.WriteAtomically(Segment, damaged);
                AssertStartsAt(snapshot, intact, voters);
                Assert.Equal(damaged, _disk.ReadAllBytes(Segment + ".0-0.damaged"));
            }
        }
    }

    [Theory]
    [InlineData(6)]
    [InlineData(7)]
    public void Removal_of_damaged_segments_below_a_snapshot_resumes_after_a_crash_at_any_step(long snapshot)
    {
        Snapshot(snapshot);
        var intact = _disk.ReadAllBytes(Segment);
        _disk.EndProcess();
        foreach (var (from, to) in ((long, long)[])[(0, 2), (2, 6), (6, 9), (9, EndOffset)])
            _disk.WriteAtomically(SegmentAt(from), intact.AsSpan(PositionOf(intact, from)..PositionOf(intact, to)));
        // Without the committed offset, zeros look like a write that a power failure has lost.
        _disk.WriteAtomically(SegmentAt(2), new byte[100]);
        _disk.DeleteFile($"{LogDirectory}/{CommittedOffsetFile.FileName}");
        _disk.FlushDirectory("/");
        var files = ReadFiles();
        for (var (step, crashed) = (1, true); crashed; step++)
        {
            RestoreFiles(files);
            _disk.CrashAtOperation = _disk.OperationCount + step;
            crashed = Record.Exception(() => Start(voters: 1, run: false)) is not null;
            Assert.True(!crashed || _disk.OperationCount >= _disk.CrashAtOperation);
            _disk.Crash();
            AssertStartsAt(snapshot, intact, voters: 1);
        }
    }

    [Fact]
    public void Corrupt_snapshot_does_not_replace_damaged_records()
    {
        _disk.WriteAtomically(Snapshot(8), "");
        DamageValue();
        var damaged = _disk.ReadAllBytes(Segment);
        Assert.Contains("No intact snapshot", Assert.Throws<InvalidDataException>(() => Start(voters: 1)).Message);
        Assert.Equal(damaged, _disk.ReadAllBytes(Segment));
    }

    [Fact]
    public void Error_for_damage_on_both_sides_of_a_snapshot_names_the_damage_after_it()
    {
        Snapshot(7);
        DamageValue();
        var bytes = _disk.ReadAllBytes(Segment);
        bytes[PositionOf(bytes, 9) + 65] ^= 1;
        _disk.WriteAtomically(Segment, bytes);
        var message = Assert.Throws<InvalidDataException>(() => Start(voters: 1)).Message;
        Assert.Contains($"{SegmentAt(7)} is corrupt at position {PositionOf(bytes, 9) - PositionOf(bytes, 7)}", message);
    }

    [Fact]
    public void Corruption_is_detected_in_a_log_written_by_an_earlier_version()
    {
        _disk.DeleteFile($"{LogDirectory}/{CommittedOffsetFile.FileName}");
        DamageValue();
        Assert.Throws<InvalidDataException>(() => Start(voters: 1));
    }

    [Fact]
    public void Single_voter_fails_to_start_if_a_segment_is_missing()
    {
        _disk.EndProcess();
        _disk.DeleteFile(Segment);
        Assert.Contains("were committed", Assert.Throws<InvalidDataException>(() => Start(voters: 1)).Message);
    }

    [Fact]
    public void Torn_write_after_the_committed_records_is_truncated()
    {
        var intact = _disk.ReadAllBytes(Segment);
        _disk.EndProcess();
        _disk.WriteAtomically(Segment, [.. intact, .. intact[..70]]);
        Assert.Equal(EndOffset + 1, Start(voters: 1).HighWatermark);
    }

    [Fact]
    public async Task A_voter_that_lost_records_starts_no_election_and_votes_only_for_candidates_that_have_those_records()
    {
        DamageValue();
        Start(voters: 3, run: false);
        var driver = Start(voters: 3);
        Assert.True(driver.IsMissingRecords);
        Run(driver, seconds: 10);
        Assert.DoesNotContain(_network.Requests, request => request is VoteRequest);
        Assert.False(await VoteAsync(driver, EndOffset - 1));
        Assert.True(await VoteAsync(driver, EndOffset));
    }

    [Fact]
    public void Voter_that_lost_records_fetches_them_and_ignores_a_corrupt_response()
    {
        var intact = _disk.ReadAllBytes(Segment);
        DamageValue();
        var driver = Start(voters: 3, run: false);
        var missing = intact[_disk.ReadAllBytes(Segment).Length..];
        byte[] corrupt = [.. missing];
        corrupt[70] ^= 1;
        _network.Fetches = new([default, corrupt, missing]);
        driver.Start();
        Run(driver, seconds: 10);
        Assert.False(driver.IsMissingRecords);
        Assert.Equal(EndOffset, driver.HighWatermark);
        Assert.Equal(intact, _disk.ReadAllBytes(Segment));
    }

    [Fact]
    public void Empty_quorum_state_file_fails_startup_unless_the_node_is_the_only_voter()
    {
        _disk.WriteAtomically(QuorumState, "");
        Assert.Contains(QuorumState, Assert.Throws<InvalidDataException>(() => Start(voters: 3)).Message);
        Assert.Equal(new LeaderAndEpoch(1, 2), Start(voters: 1).LeaderAndEpoch);
    }

    [Fact]
    public void Corrupt_snapshot_error_includes_the_file_name_and_a_remedy()
    {
        var path = Snapshot(5);
        _disk.WriteAtomically(path, _disk.ReadAllBytes(path).AsSpan(..^3));
        var message = Assert.Throws<InvalidDataException>(() => Start(voters: 1)).Message;
        Assert.Contains(path, message);
        Assert.Contains("The log still has its records", message);
    }

    [Fact]
    public void Expired_snapshots_are_kept_while_there_is_no_quorum()
    {
        Snapshot(5);
        Snapshot(8);
        var driver = Start(voters: 3);
        Run(driver, seconds: 130);
        Assert.Equal(2, SnapshotFiles.List(_disk, LogDirectory).Count);
    }

    [Fact]
    public void Damaged_old_snapshot_is_deleted()
    {
        _disk.WriteAtomically(Snapshot(5), "");
        Snapshot(8);
        Run(Start(voters: 1), seconds: 70);
        Assert.Equal([new OffsetAndEpoch(8, 1)], SnapshotFiles.List(_disk, LogDirectory).Keys);
    }

    [Fact]
    public void Log_that_diverged_from_a_downloaded_snapshot_is_fully_truncated()
    {
        var id = new OffsetAndEpoch(5, 2);
        using (var writer = new SnapshotWriter(_disk, $"{LogDirectory}/{SnapshotFiles.Name(id)}", id, 0, 0, VoterSet.Empty, _time))
            writer.Freeze();
        Assert.Equal(5, Start(voters: 3).Describe().Voters[0].LogEndOffset);
    }

    [Fact]
    public void An_observer_contacts_both_voters_and_bootstrap_servers_to_find_the_leader()
    {
        _disk.WriteAtomically(QuorumState, new ElectionState(1, 1, null).ToJson(0, VoterSet.Empty));
        Run(Start(voters: 3, nodeId: 4), seconds: 2);
        Assert.Equal([1, 2, 3], _network.Ports.Order());
    }

    [Fact]
    public void Snapshot_download_counts_as_contact_with_a_voter()
    {
        var (node, peer) = (new RaftNode(VoterOf(1).Key), VoterOf(2).Key);
        node.Initialize(ElectionState.Initial, 0, VoterSet.Of(VoterOf(1), VoterOf(2), VoterOf(3)));
        node.StartElection();
        node.VoteAnswered(peer, 1, isPreVote: false, granted: true);
        node.SnapshotFetched(peer, nowMs: 5_000);
        Assert.Empty(node.CheckQuorum(sinceMs: 4_000));
        Assert.NotEmpty(node.CheckQuorum(sinceMs: 6_000));
    }

    private static Voter VoterOf(int id) => new(new ReplicaKey(id, Uuid.Zero), [new VoterEndpoint("CONTROLLER", "node", id)], 0, 0);

    private static async Task<bool> VoteAsync(RaftDriver driver, long lastOffset)
    {
        var request = new VoteRequest { VoterId = -1 };
        request.Topics.Add(
            new()
            {
                TopicName = "__cluster_metadata",
                Partitions =
                [
                    new()
                    {
                        ReplicaId = 2,
                        ReplicaEpoch = 2,
                        LastOffsetEpoch = 1,
                        LastOffset = lastOffset,
                    },
                ],
            }
        );
        var response = driver.VoteAsync(request, null);
        driver.Loop.RunPending();
        return (await response).Topics[0].Partitions[0].VoteGranted;
    }

    private static string SegmentAt(long offset) => $"{LogDirectory}/{LogFileNames.ForOffset(offset, LogFileNames.LogSuffix)}";

    // Each batch has one record.
    private static int PositionOf(byte[] log, long offset)
    {
        var position = 0;
        for (var i = 0; i < offset; i++)
            position += 12 + System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(log.AsSpan(position + 8));
        return position;
    }

    private Dictionary<string, byte[]> ReadFiles() =>
        _disk.List(LogDirectory).Select(entry => $"{LogDirectory}/{entry.Name}").ToDictionary(path => path, _disk.ReadAllBytes);

    private void RestoreFiles(Dictionary<string, byte[]> files)
    {
        _disk.EndProcess();
        _disk.DeleteDirectory(LogDirectory);
        _disk.CreateDurableDirectory(LogDirectory);
        foreach (var (path, bytes) in files)
            _disk.WriteAtomically(path, bytes);
    }

    private void AssertStartsAt(long offset, byte[] intact, int voters)
    {
        var driver = Start(voters, run: false);
        Assert.False(driver.IsMissingRecords);
        var segments = ReadFiles().Where(file => file.Key.EndsWith(".log", StringComparison.Ordinal)).ToList();
        Assert.Equal(SegmentAt(offset), segments[0].Key);
        Assert.Equal(intact[PositionOf(intact, offset)..PositionOf(intact, EndOffset)], segments.SelectMany(file => file.Value));
        driver.Start();
        driver.Loop.RunPending();
        Assert.Equal(voters == 1 ? EndOffset + 1 : null, driver.HighWatermark);
    }

    private void DamageValue()
    {
        var bytes = _disk.ReadAllBytes(Segment);
        bytes[bytes.AsSpan().IndexOf("value-4"u8)] ^= 1;
        _disk.EndProcess();
        _disk.WriteAtomically(Segment, bytes);
    }

    private string Snapshot(long offset)
    {
        using var writer = _first.CreateSnapshot(new OffsetAndEpoch(offset, 1), 0)!;
        writer.Freeze();
        return $"{LogDirectory}/{SnapshotFiles.Name(writer.Id)}";
    }

    private void Run(RaftDriver driver, int seconds)
    {
        for (var step = 0; step < 10 * seconds; step++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            driver.Loop.RunPending();
        }
        Assert.Null(driver.Completion.Exception);
    }

    private RaftDriver Start(int voters, int nodeId = 1, bool run = true)
    {
        var options = new RaftOptions
        {
            NodeId = nodeId,
            DirectoryId = new Uuid(3, 4),
            ClusterId = "cluster",
            Endpoints = nodeId <= voters ? VoterOf(nodeId).Endpoints : [],
            BootstrapServers = VoterOf(1).Endpoints,
            Network = _network,
            Random = new Random(1),
            LogDirectory = LogDirectory,
            StaticVoters = VoterSet.Of(Enumerable.Range(1, voters).Select(VoterOf)),
            OwnThread = false,
        };
        var services = new LogServices
        {
            Disk = _disk,
            Time = _time,
            Random = new Random(1),
            Logger = NullLogger.Instance,
            Workers = _workers,
        };
        var driver = RaftDriver.Open(options, new MetadataLogConfig(), services, new LogDirectoryState("/data", NullLogger.Instance), NullLogger.Instance);
        if (!run)
            return driver;
        driver.Start();
        driver.Loop.RunPending();
        return driver;
    }

    /// <summary>Responds to fetches as leader 2 of epoch 2 while it has responses left; every other request finds no peer.</summary>
    private sealed class RecordingNetwork : IRaftNetwork
    {
        public List<object> Requests { get; } = [];

        public HashSet<int> Ports { get; } = [];

        public Queue<ReadOnlyMemory<byte>> Fetches { get; set; } = [];

        public Task<TResponse> SendAsync<TResponse>(VoterEndpoint to, IRequest<TResponse> request, TimeSpan timeout, CancellationToken cancellation)
            where TResponse : IResponse, new()
        {
            Requests.Add(request);
            Ports.Add(to.Port);
            // The comparison of the logs gets an inconclusive response.
            if (request is FetchRequest { ReplicaState.ReplicaId: -1 })
                return Task.FromResult(new TResponse());
            if (request is not FetchRequest || !Fetches.TryDequeue(out var records))
                throw new PeerGoneException($"Connection to {to} refused");
            var partition = new FetchResponse.PartitionData { Records = records, HighWatermark = EndOffset };
            (partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch) = (2, 2);
            var response = new FetchResponse();
            response.Responses.Add(new() { Partitions = [partition] });
            return Task.FromResult((TResponse)(object)response);
        }
    }
}
