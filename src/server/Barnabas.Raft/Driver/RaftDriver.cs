using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Messages;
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
    private readonly RaftOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly MonotonicClock _clock;
    private readonly EventLoop _loop;
    private readonly LoopInvoker _invoker;
    private readonly RaftNode _node;
    private readonly QuorumStatus _status;
    private readonly ReplicaStorage _storage;
    private readonly QuorumStateStore _stateStore;
    private readonly ReplicaRecovery _recovery;
    private readonly SnapshotCleaner _cleaner;
    private readonly PeerEndpoints _peers;
    private readonly VoterDirectories _directories;
    private readonly RequestSender _sender;
    private readonly ListenerNotifier _listeners;
    private readonly AppendQueue _appends;
    private readonly ElectionTimer _electionTimer;
    private readonly VoteRequester _voteRequester;
    private readonly LeaderLifecycle _leadership;
    private readonly FollowerFetcher _fetcher;
    private readonly ElectionRequestHandler _electionHandler;
    private readonly FetchRequestHandler _fetchHandler;

    private RaftDriver(RaftOptions options, IRaftLog log, IDisk disk, BufferPool decompression, TimeProvider time, ILogger logger)
    {
        _options = options;
        _time = time;
        _logger = logger;
        _clock = new MonotonicClock(time);
        _loop = new EventLoop($"raft-{options.NodeId}", time, options.OwnThread);
        _invoker = new LoopInvoker(options.NodeId, _loop, logger);
        _node = new RaftNode(new ReplicaKey(options.NodeId, options.DirectoryId));
        _status = new QuorumStatus(options.NodeId, _clock);
        _storage = new ReplicaStorage(options.LogDirectory, options.StaticVoters, log, disk, decompression);
        _stateStore = new QuorumStateStore(options, disk, _storage.VoterHistory, logger);
        Metrics = new RaftMetrics(_node, _storage, _stateStore, time);
        _recovery = new ReplicaRecovery(options, _node, _storage, disk, logger);
        _cleaner = new SnapshotCleaner(options, _storage, _status, _loop, time, logger);
        _peers = new PeerEndpoints(options, _node.Self, _storage.VoterHistory, _status, logger);
        _directories = new VoterDirectories(options, _node, _storage.VoterHistory, _status);
        _sender = new RequestSender(options.Network, _loop, _clock, logger);
        _listeners = new ListenerNotifier(_node, _storage, _status);
        _appends = new AppendQueue(options.NodeId, log, _status, _loop, DrainAppends);

        ActionExecutor execute = actions => ExecuteActions(actions);
        _electionTimer = new ElectionTimer(options, _node, _stateStore, _loop, execute);
        _voteRequester = new VoteRequester(options, _node, _storage, _stateStore, _peers, _sender, _loop, _clock, execute, logger);
        _leadership = new LeaderLifecycle(options, _node, _peers, _sender, _loop, _clock, execute, logger);
        _fetcher = new FollowerFetcher(options, _node, _storage, _status, _stateStore, _peers, _sender, _loop, execute, Metrics, logger);
        _electionHandler = new ElectionRequestHandler(options, _node, _storage, _stateStore, _peers, _invoker, execute, logger);
        _fetchHandler = new FetchRequestHandler(options, _node, _storage, _status, _peers, _directories, _loop, _invoker, _clock, execute);
    }

    /// <inheritdoc/>
    public LeaderAndEpoch LeaderAndEpoch => _status.Leader;

    /// <inheritdoc/>
    public long? HighWatermark => _status.HighWatermark;

    /// <inheritdoc/>
    public long? QuorumHighWatermark => _status.QuorumHighWatermark;

    /// <inheritdoc/>
    public OffsetAndEpoch? LatestSnapshotId => _storage.Snapshots.Latest;

    /// <inheritdoc/>
    public short KRaftVersion => _storage.VoterHistory.KRaftVersion;

    /// <inheritdoc/>
    public VoterSet UpdatedVoters => _directories.UpdatedVoters;

    /// <summary>The entry that this node should have in the voter set.</summary>
    public Voter Self => _directories.Self;

    /// <summary>The remote leader's controller endpoint, or null if there is no remote leader or its endpoint is unknown.</summary>
    public VoterEndpoint? LeaderEndpointNow => _peers.RemoteLeader;

    /// <summary>The time since this node last fetched from the leader or was the leader; null if it never has. Thread-safe.</summary>
    public TimeSpan? TimeSinceQuorumContact => _status.TimeSinceQuorumContact;

    /// <summary>Whether this node has lost metadata log records and has not fetched them again yet. Until it has, its voter set may be outdated.</summary>
    public bool IsMissingRecords => _node.IsMissingRecords;

    /// <summary>Whether <see cref="Start"/> would begin a new metadata log without asking any other node.</summary>
    public bool IsOnlyVoterWithEmptyLog => _storage.Log.EndOffset == 0 && !IsMissingRecords && _storage.VoterHistory.Latest.IsOnlyVoter(_node.Self);

    /// <summary>The event loop, exposed for callers that run its events themselves instead of using a dedicated thread.</summary>
    public EventLoop Loop => _loop;

    /// <summary>Completes when the driver is disposed. Faults if the log, the disk or a listener fails.</summary>
    public Task Completion => _loop.Completion;

    internal RaftMetrics Metrics { get; }

    /// <summary>Opens the log and checks that this node can take part. Nothing runs before <see cref="Start"/>.</summary>
    /// <exception cref="RaftConfigurationException">The quorum configuration is missing or does not match this node.</exception>
    /// <exception cref="InvalidDataException">A file of the quorum is damaged.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static RaftDriver Open(RaftOptions options, MetadataLogConfig config, LogServices services, LogDirectoryState logDirectory, ILogger logger) =>
        Open(
            options,
            UnifiedRaftLog.Open(services, logDirectory, options.LogDirectory, config, ReplicaRecovery.HasConfiguredPeers(options)),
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
            driver._recovery.Load();
            driver._stateStore.Load(driver._node.Self, driver.IsMissingRecords);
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
        _cleaner.ScheduleCleaning();
    }

    /// <inheritdoc/>
    public void Register(IRaftListener listener) => _loop.Post(() => _listeners.Register(listener));

    /// <inheritdoc/>
    public long ScheduleAppend(int epoch, IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        if (records.Count == 0)
            throw new ArgumentException("An append must contain at least one record.", nameof(records));
        return _appends.Schedule(epoch, offset => new PendingAppend.Data(epoch, offset, records));
    }

    /// <inheritdoc/>
    public long ScheduleVoters(int epoch, short? kraftVersion, VoterSet voters) =>
        _appends.Schedule(epoch, offset => new PendingAppend.Voters(epoch, offset, kraftVersion, voters));

    /// <inheritdoc/>
    public SnapshotWriter? CreateSnapshot(OffsetAndEpoch id, long lastContainedLogTimeMs)
    {
        if (id.Offset > (_status.HighWatermark ?? 0))
        {
            throw new ArgumentException($"Snapshot {id} would hold records that are not committed: the high watermark is {_status.HighWatermark}.");
        }
        return _storage.Snapshots.Create(id, lastContainedLogTimeMs, _storage.VoterHistory, _time, (written, bytes) =>
        {
            RaftDriverLogMessages.SnapshotWritten(_logger, written, bytes);
            _loop.Post(_cleaner.Clean);
        });
    }

    /// <inheritdoc/>
    public QuorumDescription Describe()
    {
        var (leader, highWatermark) = (_status.Leader, _status.HighWatermark);
        var now = _clock.NowMs;
        var start = _time.GetUtcNow().ToUnixTimeMilliseconds() - now;
        var (voters, observers) = _node.Describe(_storage.Log.EndOffset, now);
        return new QuorumDescription(
            leader,
            highWatermark ?? -1,
            [.. voters.Select(WithWallClockTimes)],
            [.. observers.Select(WithWallClockTimes)],
            _storage.VoterHistory.Latest
        );

        ReplicaDescription WithWallClockTimes(ReplicaDescription replica) =>
            replica with
            {
                LastFetchTimestampMs = replica.LastFetchTimestampMs < 0 ? -1 : start + replica.LastFetchTimestampMs,
                LastCaughtUpTimestampMs = replica.LastCaughtUpTimestampMs < 0 ? -1 : start + replica.LastCaughtUpTimestampMs,
            };
    }

    /// <summary>Handles Vote (API 52).</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener whose leader endpoint to return; null if the request version has no endpoints.</param>
    public Task<VoteResponse> VoteAsync(VoteRequest request, string? listener) => _electionHandler.VoteAsync(request, listener);

    /// <summary>Handles BeginQuorumEpoch (API 53).</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener that received the request; null if the request version has no endpoints.</param>
    public Task<BeginQuorumEpochResponse> BeginEpochAsync(BeginQuorumEpochRequest request, string? listener) =>
        _electionHandler.BeginEpochAsync(request, listener);

    /// <summary>Handles EndQuorumEpoch (API 54).</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener that received the request; null if the request version has no endpoints.</param>
    public Task<EndQuorumEpochResponse> EndEpochAsync(EndQuorumEpochRequest request, string? listener) => _electionHandler.EndEpochAsync(request, listener);

    /// <summary>Handles Fetch (API 1) for the metadata log. Waits for new records up to the request's maximum wait time.</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener that received the request; null if the request version has no endpoints.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public Task<FetchResponse> FetchAsync(FetchRequest request, string? listener, CancellationToken cancellation) =>
        _fetchHandler.FetchAsync(request, listener, cancellation);

    /// <summary>Handles FetchSnapshot (API 59).</summary>
    /// <param name="request">The request.</param>
    /// <param name="listener">The listener that received the request; null if the request version has no endpoints.</param>
    public Task<FetchSnapshotResponse> FetchSnapshotAsync(FetchSnapshotRequest request, string? listener) =>
        _fetchHandler.FetchSnapshotAsync(request, listener);

    /// <summary>Notes the address in a voter's UpdateRaftVoter request, to search for the voter there if the quorum has no leader. Thread-safe.</summary>
    internal void OnVoterAnnounced(UpdateRaftVoterRequest request, string listenerName)
    {
        if (!_options.IsOtherCluster(request.ClusterId) && request.Listeners.Find(listener => listener.Name == listenerName) is { } listener)
            _peers.OnAnnounced(new(request.VoterId, request.VoterDirectoryId), new(listener.Name, listener.Host, listener.Port));
    }

    /// <summary>Resigns leadership before shutdown, so that the other voters need not wait for the fetch timeout.</summary>
    public async Task ResignAsync()
    {
        var responses = await _invoker.InvokeAsync(() =>
        {
            if (_node.Role != RaftRole.Leader || _node.Voters.IsOnlyVoter(_node.Self))
                return [];
            return _leadership.Resign();
        });
        await Task.WhenAny(Task.WhenAll(responses), Task.Delay(LeaderLifecycle.EndQuorumEpochTimeout, _time));
    }

    /// <summary>Writes the pending batches, stops the thread and closes the log.</summary>
    public async ValueTask DisposeAsync()
    {
        await _sender.CancelAsync();
        _loop.Close();
        if (!_options.OwnThread)
            _loop.RunPending();
        // A failure was logged and reaches the owner through Completion.
        await _loop.Completion.Ended();
        _loop.Dispose();
        _storage.Log.Dispose();
        _sender.Dispose();
    }
}
