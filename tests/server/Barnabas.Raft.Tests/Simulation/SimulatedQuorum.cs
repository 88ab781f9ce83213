using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Driver;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Storage.Simulation;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Raft.Tests.Simulation;

/// <summary>
/// Runs several replicas on one thread in virtual time, over a network with seeded delays, losses and partitions. After each step, checks that each epoch has
/// one leader and that all replicas agree on the committed values.
/// </summary>
internal sealed class SimulatedQuorum : IRaftNetwork, IDisposable
{
    private readonly SingleThreadContext _context = new();
    private readonly SynchronizationContext? _outer = SynchronizationContext.Current;
    private readonly Random _random;
    private readonly VoterSet _voters;
    private readonly HashSet<(int, int)> _disconnectedLinks = [];
    private readonly Dictionary<int, int> _leaders = [];
    private readonly List<string> _committed = [];
    private int _number;

    internal SimulatedQuorum(int seed, int voters, int observers = 0)
    {
        Seed = seed;
        _random = new Random(seed);
        _voters = VoterSet.Of(Enumerable.Range(1, voters).Select(id => new Voter(Key(id), [new VoterEndpoint("CONTROLLER", "node", id)], 0, 1)));
        SynchronizationContext.SetSynchronizationContext(_context);
        Replicas = [.. Enumerable.Range(1, voters + observers).Select(id => new Replica(this, id))];
        foreach (var replica in Replicas)
            replica.Start();
    }

    internal int Seed { get; }

    internal ManualTimeProvider Time { get; } = new(DateTimeOffset.UnixEpoch.AddYears(50));

    internal IReadOnlyList<Replica> Replicas { get; }

    internal double LossRate { get; set; }

    /// <summary>Everything that some replica saw committed, in order.</summary>
    internal IReadOnlyList<string> Committed => _committed;

    internal Replica? Leader =>
        Replicas.Where(replica => replica.IsUp && replica.Driver.LeaderAndEpoch.IsLeader(replica.Id)).MaxBy(replica => replica.Driver.LeaderAndEpoch.Epoch);

    internal void Disconnect(int first, int second)
    {
        _disconnectedLinks.Add((first, second));
        _disconnectedLinks.Add((second, first));
    }

    internal void Heal() => _disconnectedLinks.Clear();

    /// <summary>Appends a value on the node that believes it is the leader. The value may be lost.</summary>
    internal string? Append()
    {
        var value = $"{_number}";
        if (Leader is not { IsLeadershipDelivered: true } leader)
            return null;
        _number++;
        leader.Driver.ScheduleAppend(leader.Driver.LeaderAndEpoch.Epoch, [System.Text.Encoding.UTF8.GetBytes(value)]);
        return value;
    }

    /// <summary>Advances time in one-millisecond steps.</summary>
    internal void Run(int milliseconds)
    {
        for (var i = 0; i < milliseconds; i++)
        {
            RunUntilIdle();
            Time.Advance(TimeSpan.FromMilliseconds(1));
        }
        RunUntilIdle();
    }

    /// <returns>How many milliseconds passed until the condition held.</returns>
    internal int RunUntil(Func<bool> condition, int limit, string description)
    {
        for (var passed = 0; passed <= limit; passed++)
        {
            RunUntilIdle();
            if (condition())
                return passed;
            Time.Advance(TimeSpan.FromMilliseconds(1));
        }
        throw new Xunit.Sdk.XunitException(
            $"seed {Seed}: {description} did not happen within {limit} ms. {string.Join("; ", Replicas.Select(replica => replica.ToString()))}"
        );
    }

    public async Task<TResponse> SendAsync<TResponse>(VoterEndpoint to, IRequest<TResponse> request, TimeSpan timeout, CancellationToken cancellation)
        where TResponse : IResponse, new()
    {
        var sender = Replicas.First(replica => replica.IsSending);
        var target = Replicas[to.Port - 1];
        var incarnations = (Sender: sender.Incarnation, Target: target.Incarnation);
        await Task.Delay(Delay(), Time, cancellation);
        if (!target.IsUp && !_disconnectedLinks.Contains((sender.Id, target.Id)))
            throw new PeerGoneException($"Connection to {to} refused");
        if (!IsDelivered(sender, target))
            return await LoseAsync<TResponse>(timeout, cancellation);
        var response = await target.HandleAsync(request);
        if (response is null && !IsDelivered(target, sender))
            return await LoseAsync<TResponse>(timeout, cancellation);
        if (response is null)
            throw new KafkaException(ErrorCode.NetworkException, "the connection ended");
        await Task.Delay(Delay(), Time, cancellation);
        if (incarnations != (sender.Incarnation, target.Incarnation) || !target.IsUp)
            throw new KafkaException(ErrorCode.NetworkException, "the connection ended");
        return IsDelivered(target, sender) ? (TResponse)response : await LoseAsync<TResponse>(timeout, cancellation);
    }

    public void Dispose()
    {
        foreach (var replica in Replicas)
            replica.Kill();
        SynchronizationContext.SetSynchronizationContext(_outer);
    }

    private async Task<TResponse> LoseAsync<TResponse>(TimeSpan timeout, CancellationToken cancellation)
    {
        await Task.Delay(timeout, Time, cancellation);
        throw new KafkaException(ErrorCode.NetworkException, "the request timed out");
    }

    private bool IsDelivered(Replica from, Replica to) => !_disconnectedLinks.Contains((from.Id, to.Id)) && _random.NextDouble() >= LossRate;

    private TimeSpan Delay() => TimeSpan.FromMilliseconds(_random.Next(1, 4));

    private void RunUntilIdle()
    {
        while (true)
        {
            var ran = _context.RunReady();
            foreach (var replica in Replicas)
                ran |= replica.Run();
            if (!ran)
                break;
        }
        foreach (var replica in Replicas.Where(replica => replica.IsUp))
            CheckInvariants(replica);
    }

    private void CheckInvariants(Replica replica)
    {
        Assert.True(replica.Driver.Completion.Exception is null, $"seed {Seed}: node {replica.Id} failed: {replica.Driver.Completion.Exception}");
        var (leader, epoch) = replica.Driver.LeaderAndEpoch;
        if (leader is { } id)
            Assert.True(_leaders.TryAdd(epoch, id) || _leaders[epoch] == id, $"seed {Seed}: epoch {epoch} has the leaders {_leaders[epoch]} and {id}");
        for (; replica.Checked < replica.Values.Count; replica.Checked++)
        {
            if (replica.Checked == _committed.Count)
                _committed.Add(replica.Values[replica.Checked]);
            Assert.True(
                _committed[replica.Checked] == replica.Values[replica.Checked],
                $"seed {Seed}: committed value {replica.Checked} is {_committed[replica.Checked]}, but node {replica.Id} has {replica.Values[replica.Checked]}"
            );
        }
    }

    private static ReplicaKey Key(int id) => new(id, new Uuid(1, id));

    /// <summary>A simulated node. Its disk and the flushed part of its log survive a crash.</summary>
    internal sealed class Replica(SimulatedQuorum quorum, int id) : IRaftListener
    {
        private readonly IDisk _disk = int.IsOddInteger(quorum.Seed)
            ? new SimulatedDisk(new Random(quorum.Seed), quorum.Time) { WindowsRules = new WindowsFileRules() }
            : new MemoryDisk(quorum.Time);
        private readonly MemoryLog _log = new();
        private readonly HashSet<TaskCompletionSource<IResponse?>> _inFlight = [];

        internal int Id => id;

        internal bool IsUp { get; private set; }

        internal int Incarnation { get; private set; }

        /// <summary>How far this node's clock is ahead of the true time.</summary>
        internal TimeSpan ClockError { get; set; }

        /// <summary>True while this node's code is running, which identifies it as the sender of any request.</summary>
        internal bool IsSending { get; private set; }

        internal bool IsLeadershipDelivered { get; private set; }

        /// <summary>Whether the node's disk is full.</summary>
        internal bool IsFull
        {
            get => _log.IsFull;
            set
            {
                _log.IsFull = value;
                if (_disk is MemoryDisk memory)
                    memory.CapacityBytes = value ? 0 : 1L << 30;
                else
                    ((SimulatedDisk)_disk).IsFullAt = _ => value;
            }
        }

        internal RaftDriver Driver { get; private set; } = null!;

        internal List<string> Values { get; } = [];

        internal int Checked { get; set; }

        internal void Start()
        {
            Values.Clear();
            Checked = 0;
            IsLeadershipDelivered = false;
            Driver = RaftDriver.Open(
                new RaftOptions
                {
                    NodeId = id,
                    DirectoryId = Key(id).DirectoryId,
                    ClusterId = "cluster",
                    Endpoints = [new VoterEndpoint("CONTROLLER", "node", id)],
                    Network = quorum,
                    Random = new Random(quorum._random.Next()),
                    LogDirectory = "/data/__cluster_metadata-0",
                    StaticVoters = quorum._voters,
                    RetentionMaxBytes = 2_000,
                    RetentionMaxMs = -1,
                    CleaningInterval = TimeSpan.FromSeconds(5),
                    OwnThread = false,
                },
                _log,
                _disk,
                BufferPool.Shared,
                new Clock(this, quorum.Time),
                NullLogger.Instance
            );
            Driver.Register(this);
            Driver.Start();
            IsUp = true;
            Incarnation++;
        }

        /// <summary>Crashes the node. Unflushed data is lost.</summary>
        internal void Kill()
        {
            if (!IsUp)
                return;
            IsUp = false;
            Incarnation++;
            foreach (var waiting in _inFlight)
                waiting.TrySetResult(null);
            _inFlight.Clear();
            _log.Crash();
            (_disk as SimulatedDisk)?.EndProcess();
        }

        /// <summary>Resigns leadership, as in a clean shutdown.</summary>
        internal Task ResignAsync() => Driver.ResignAsync();

        internal void Snapshot()
        {
            if (Driver.HighWatermark is not > 0 || Values.Count == 0 || _delivered < 1)
                return;
            // Skip the snapshot if the disk is full; the log still has all records.
            if (IsFull)
                return;
            using var writer = Driver.CreateSnapshot(new OffsetAndEpoch(_delivered, _deliveredEpoch), 1);
            if (writer is null)
                return;
            foreach (var value in Values)
                writer.Append(System.Text.Encoding.UTF8.GetBytes(value));
            writer.Freeze();
        }

        private long _delivered;
        private int _deliveredEpoch;

        internal bool Run()
        {
            if (!IsUp)
                return false;
            IsSending = true;
            try
            {
                return Driver.Loop.RunPending() > 0;
            }
            finally
            {
                IsSending = false;
            }
        }

        /// <returns>The response, or null if the node was killed before responding.</returns>
        internal Task<IResponse?> HandleAsync(IRequest request)
        {
            var response = new TaskCompletionSource<IResponse?>(TaskCreationOptions.RunContinuationsAsynchronously);
            _inFlight.Add(response);
            _ = RespondAsync();
            return response.Task;

            async Task RespondAsync()
            {
                response.TrySetResult(await DispatchAsync(request));
                _inFlight.Remove(response);
            }
        }

        private async Task<IResponse> DispatchAsync(IRequest request) =>
            request switch
            {
                VoteRequest vote => await Driver.VoteAsync(vote, "CONTROLLER"),
                BeginQuorumEpochRequest begin => await Driver.BeginEpochAsync(begin, "CONTROLLER"),
                EndQuorumEpochRequest end => await Driver.EndEpochAsync(end, "CONTROLLER"),
                FetchRequest fetch => await Driver.FetchAsync(fetch, "CONTROLLER", CancellationToken.None),
                FetchSnapshotRequest snapshot => await Driver.FetchSnapshotAsync(snapshot, "CONTROLLER"),
                _ => throw new NotSupportedException($"{request.ApiKey}"),
            };

        public void HandleLoadSnapshot(SnapshotReader snapshot)
        {
            Values.Clear();
            Checked = 0;
            Values.AddRange(snapshot.Records.Select(Text));
            (_delivered, _deliveredEpoch) = (snapshot.Id.Offset, snapshot.Id.Epoch);
        }

        public void HandleCommit(IReadOnlyList<CommittedBatch> batches)
        {
            Values.AddRange(batches.SelectMany(batch => batch.Records).Select(Text));
            (_delivered, _deliveredEpoch) = (batches[^1].LastOffset + 1, batches[^1].Epoch);
        }

        public void HandleLeaderChange(LeaderAndEpoch leader) => IsLeadershipDelivered = leader.IsLeader(id);

        public override string ToString() =>
            $"node {id}: {(IsUp ? "up" : "down")}, {Driver.LeaderAndEpoch}, committed {Driver.HighWatermark}, {Values.Count} values";

        private static string Text(ReadOnlyMemory<byte> value) => System.Text.Encoding.UTF8.GetString(value.Span);

        private sealed class Clock(Replica replica, TimeProvider time) : TimeProvider
        {
            public override long TimestampFrequency => time.TimestampFrequency;

            public override long GetTimestamp() => time.GetTimestamp();

            public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + replica.ClockError;

            public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
                time.CreateTimer(callback, state, dueTime, period);
        }
    }
}
