using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Threading;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>
/// Executes the actions of <see cref="RaftNode"/> and owns the metadata log, its snapshots and <c>quorum-state</c>. Runs on a single thread. Batches that
/// arrive during a flush are written and flushed together, and are committed only after their flush. A disk failure stops the loop (see
/// <see cref="Completion"/>), because a node that cannot write metadata must shut down. A node with a full disk keeps running but does not vote.
/// </summary>
public sealed partial class RaftDriver : IRaftClient, IAsyncDisposable
{
    private const int MaxReadBytes = 8 << 20;
    private readonly RaftOptions _options;
    private readonly IRaftLog _log;
    private readonly IDisk _disk;
    private readonly BufferPool _decompression;
    private readonly TimeProvider _time;
    private readonly long _startTimestamp;
    private readonly ILogger _logger;
    private readonly EventLoop _loop;
    private readonly RaftNode _node;
    private readonly VoterSetHistory _history;
    private readonly SnapshotStore _snapshots;
    private readonly List<ListenerContext> _listeners = [];
    private readonly Lock _appendLock = new();
    private List<PendingAppend> _pending = [];
    private long _nextAppendOffset;
    private bool _drainPosted;
    private volatile LeaderSnapshot _leader = new(new LeaderAndEpoch(null, 0), null);

    private RaftDriver(RaftOptions options, IRaftLog log, IDisk disk, BufferPool decompression, TimeProvider time, ILogger logger)
    {
        _decompression = decompression;
        _options = options;
        _log = log;
        _disk = disk;
        _time = time;
        _startTimestamp = time.GetTimestamp();
        _logger = logger;
        _loop = new EventLoop($"raft-{options.NodeId}", time, options.OwnThread);
        _node = new RaftNode(new ReplicaKey(options.NodeId, options.DirectoryId));
        _history = new VoterSetHistory(options.StaticVoters);
        _snapshots = new SnapshotStore(disk, options.LogDirectory, decompression);
    }

    private sealed record LeaderSnapshot(LeaderAndEpoch Leader, long? HighWatermark, long ReportedHighWatermark = -1);

    /// <inheritdoc/>
    public LeaderAndEpoch LeaderAndEpoch => _leader.Leader;

    /// <inheritdoc/>
    public long? HighWatermark => _leader.HighWatermark;

    /// <inheritdoc/>
    public long? QuorumHighWatermark => _leader is { HighWatermark: { } own } known ? Math.Max(own, known.ReportedHighWatermark) : null;

    /// <inheritdoc/>
    public OffsetAndEpoch? LatestSnapshotId => _snapshots.Latest;

    /// <inheritdoc/>
    public short KRaftVersion => _history.KRaftVersion;

    /// <summary>The loop, for owners that drain it themselves.</summary>
    public EventLoop Loop => _loop;

    /// <summary>Completes when the driver is disposed. Faults if the log, the disk or a listener fails.</summary>
    public Task Completion => _loop.Completion;

    /// <summary>Opens the log and checks that this node can take part. Nothing runs before <see cref="Start"/>.</summary>
    /// <exception cref="RaftConfigurationException">The quorum configuration is missing or does not match this node.</exception>
    /// <exception cref="InvalidDataException">A file of the quorum is damaged.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static RaftDriver Open(RaftOptions options, MetadataLogConfig config, LogServices services, LogDirectoryState logDirectory, ILogger logger) =>
        Open(
            options,
            UnifiedRaftLog.Open(services, logDirectory, options.LogDirectory, config, HasConfiguredPeers(options)),
            services.Disk,
            services.Decompression.Unrefused,
            services.Time,
            logger
        );

    internal static RaftDriver Open(RaftOptions options, IRaftLog log, IDisk disk, BufferPool decompression, TimeProvider time, ILogger logger)
    {
        var driver = new RaftDriver(options, log, disk, decompression, time, logger);
        try
        {
            driver.Load();
            return driver;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Starts participating in the quorum.</summary>
    public void Start()
    {
        _loop.Post(Initialize);
        _loop.Start();
        ScheduleCleaning();
    }

    /// <inheritdoc/>
    public QuorumDescription Describe()
    {
        var (leader, highWatermark) = (_leader.Leader, _leader.HighWatermark);
        var now = NowMs;
        var start = _time.GetUtcNow().ToUnixTimeMilliseconds() - now;
        var (voters, observers) = _node.Describe(_log.EndOffset, now);
        return new QuorumDescription(leader, highWatermark ?? -1, [.. voters.Select(ByTheClock)], [.. observers.Select(ByTheClock)], _history.Latest);

        ReplicaDescription ByTheClock(ReplicaDescription replica) =>
            replica with
            {
                LastFetchTimestampMs = replica.LastFetchTimestampMs < 0 ? -1 : start + replica.LastFetchTimestampMs,
                LastCaughtUpTimestampMs = replica.LastCaughtUpTimestampMs < 0 ? -1 : start + replica.LastCaughtUpTimestampMs,
            };
    }

    /// <summary>Writes the pending batches, stops the thread and closes the log.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        _loop.Close();
        if (!_options.OwnThread)
            _loop.RunPending();
        // A failure was logged and reaches the owner through Completion.
        await _loop.Completion.Ended();
        _loop.Dispose();
        _log.Dispose();
        _stopping.Dispose();
    }

    private void Initialize()
    {
        try
        {
            var lastEpoch = Math.Max(_log.LastEpoch, _snapshots.Latest?.Epoch ?? 0);
            // Flush any records that the previous run left unflushed before acknowledging anything.
            _log.Flush();
            ExecuteActions(_node.Initialize(_electionState, lastEpoch, _history.Latest));
        }
        catch (Exception e)
        {
            RaftDriverLogMessages.Failed(_logger, e);
            throw;
        }
    }

    /// <summary>Executes the state machine's actions, then notifies listeners and waiting fetches.</summary>
    /// <param name="actions">The actions.</param>
    /// <param name="written">The batches just written, which caught-up listeners receive directly.</param>
    private void ExecuteActions(IReadOnlyList<RaftAction> actions, List<CommittedBatch>? written = null)
    {
        foreach (var action in actions)
        {
            switch (action)
            {
                case RaftAction.Persist persist:
                    Save(persist.State);
                    break;
                case RaftAction.StartEpoch start:
                    if (TryStartEpoch(start))
                        break;
                    ResignLeadership();
                    return;
                case RaftAction.AdvanceHighWatermark advance:
                    _log.UpdateHighWatermark(advance.Offset);
                    RecordCommitted(advance.Offset);
                    _leader = _leader with { HighWatermark = advance.Offset };
                    foreach (var listener in _listeners)
                        Deliver(listener, written ?? []);
                    CompleteFetches(all: false);
                    // A leader that was removed from the voter set resigns once the removal is committed.
                    if (_node.Role == RaftRole.Leader && !_node.IsVoter && _history.LatestOffset < advance.Offset)
                        _ = ResignAsync();
                    break;
                case RaftAction.LeaderChanged changed:
                    OnLeaderChanged(changed.Leader);
                    break;
                case RaftAction.AwaitElection wait:
                    AwaitElection(wait);
                    break;
                case RaftAction.RequestVotes wanted:
                    RequestVotes(wanted);
                    break;
            }
        }
        Follow();
    }

    private void OnLeaderChanged(LeaderAndEpoch leader)
    {
        RaftDriverLogMessages.LeaderChanged(_logger, leader.LeaderId is { } id ? $"{id}" : "unknown", leader.Epoch);
        lock (_appendLock)
        {
            _nextAppendOffset = _log.EndOffset;
            // Drop the pending appends of earlier epochs. Their callers are notified through the leader change.
            _pending.RemoveAll(append => !leader.IsLeader(_options.NodeId) || append.Epoch != leader.Epoch);
            if (_leader.Leader.LeaderId == _options.NodeId)
                Volatile.Write(ref _leaderHeardAtMs, NowMs);
            _leader = _leader with { Leader = leader };
        }
        CompleteFetches(all: true);
        foreach (var listener in _listeners)
            Deliver(listener, []);
        if (leader.IsLeader(_options.NodeId))
            StartQuorumChecks();
        else
            RestartFetching();
    }

    /// <returns>False if the disk is full.</returns>
    private bool TryStartEpoch(RaftAction.StartEpoch start)
    {
        _election?.Dispose();
        if (_isFull)
            return false;
        var baseOffset = _log.EndOffset;
        var voters = _history.Latest;
        var version = _history.KRaftVersion;
        var isBootstrap = _history.LatestIsBootstrap;
        List<(ControlRecordType, ReadOnlyMemory<byte>)> records = [KRaftControl.LeaderChangeRecord(_node.Self.Id, voters, start.GrantingVoters)];
        // Copy the voters from the bootstrap snapshot to the log, so that they are replicated.
        if (isBootstrap)
            records.AddRange([KRaftControl.KRaftVersionRecord(version), KRaftControl.VotersRecord(voters)]);
        try
        {
            _log.Append(RaftBatch.Control(baseOffset, start.Epoch, _time.GetUtcNow().ToUnixTimeMilliseconds(), records), start.Epoch);
        }
        catch (Exception e) when (e.IsDiskFull())
        {
            BecomeFull(e);
            return false;
        }
        if (isBootstrap)
        {
            _history.AddVersion(baseOffset + 1, version);
            _history.AddVoters(baseOffset + 2, voters);
        }
        _log.Flush();
        _node.EpochStarted(baseOffset);
        ExecuteActions(_node.Flushed(_log.EndOffset));
        return true;
    }
}
