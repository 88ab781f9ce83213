using Barnabas.Metadata.Image;
using Barnabas.Metadata.Placement;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Raft;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// The KRaft controller. For each request, a single thread calls a control manager, replays the resulting records, appends them to the Raft log and defers the
/// response until they are committed. The next request sees the uncommitted state, so one flush can cover many requests. A standby controller only replays the
/// log.
/// </summary>
public sealed partial class QuorumController : IRaftListener, IAsyncDisposable
{
    private readonly ControllerOptions _options;
    private readonly IRaftClient _raft;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly EventLoop _loop;
    private readonly ControllerState _state;
    private readonly ClusterControlManager _cluster;
    private readonly ConfigurationControlManager _configuration;
    private readonly ClientQuotaControlManager _clientQuotas;
    private readonly ReplicationControlManager _replication;
    private readonly YoungTopics _youngTopics;
    private readonly FeatureControlManager _features;
    private readonly ProducerIdControlManager _producerIds;
    private readonly AclControlManager _acls;
    private readonly ScramControlManager _scram;
    private readonly DelegationTokenControlManager _tokens;
    private readonly UncleanElections _uncleanElections;
    private readonly TransactionFilter _transactions = new();
    private readonly DeferredResponses _deferred = new();
    private readonly UncommittedImages _images = new();
    private readonly TaskCompletionSource _active = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int? _claimedEpoch;
    private long _lastCommitted = -1;
    private long _lastWritten = -1;
    private long _lastVoters = -1;
    private volatile bool _isActive;
    private volatile FeaturesBox _finalized = new(FeaturesImage.Empty, -1);

    /// <summary>Creates a controller, which starts when it is registered with the Raft client.</summary>
    /// <param name="options">The controller options.</param>
    /// <param name="raft">The Raft client.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The random generator for topic ids and replica placement.</param>
    /// <param name="logger">The logger.</param>
    public QuorumController(ControllerOptions options, IRaftClient raft, TimeProvider time, Random random, ILogger logger)
    {
        _options = options;
        _raft = raft;
        _time = time;
        _logger = logger;
        _loop = new EventLoop($"quorum-controller-{options.NodeId}", time, options.OwnThread);
        _state = new ControllerState(options);
        var heartbeats = new BrokerHeartbeatManager(time, TimeSpan.FromMilliseconds(options.Config.GetLong("broker.session.timeout.ms")));
        _cluster = new ClusterControlManager(_state, heartbeats);
        _configuration = new ConfigurationControlManager(_state);
        _clientQuotas = new ClientQuotaControlManager(_state);
        var uncleanWaits = new UncleanElectionWaits(time, delay => _loop.PostDelayed(delay, () => Guard(ElectAfterWait)));
        var placer = new StripedReplicaPlacer(random);
        _replication = new ReplicationControlManager(_state, _configuration, _cluster, placer, random, uncleanWaits);
        _youngTopics = new YoungTopics(_state, _cluster, _replication, placer, time);
        _features = new FeatureControlManager(_state, _configuration);
        _producerIds = new ProducerIdControlManager(_state, _cluster, time);
        _acls = new AclControlManager(_state, random);
        _scram = new ScramControlManager(_state);
        _tokens = new DelegationTokenControlManager(_state, time, random);
        _uncleanElections = new UncleanElections(logger);
        _loop.Start();
    }

    private sealed record FeaturesBox(FeaturesImage Features, long Epoch);

    /// <summary>True while this node leads the quorum and has replayed all of its log.</summary>
    public bool IsActive => _isActive;

    /// <summary>The finalized features and their epoch, which is a metadata log offset.</summary>
    public (FeaturesImage Features, long Epoch) FinalizedFeatures => (_finalized.Features, _finalized.Epoch);

    /// <summary>Completes when this controller first becomes active and its activation records are committed.</summary>
    public Task BecameActive => _active.Task.Joined();

    /// <summary>Called, on the controller's thread, each time that this controller becomes the active one.</summary>
    public event Action? Activated;

    /// <summary>The number of unclean leader elections that this controller has run since it started.</summary>
    public long UncleanElectionCount => _uncleanElections.Count;

    /// <summary>Completes when the controller is disposed; faults if it fails to replay the log.</summary>
    public Task Completion => _loop.Completion;

    /// <summary>The event loop, exposed for callers that run its events themselves instead of using a dedicated thread.</summary>
    public EventLoop Loop => _loop;

    /// <inheritdoc/>
    public void HandleLoadSnapshot(SnapshotReader snapshot) =>
        _loop.Post(() =>
            Guard(() =>
            {
                var provenance = new MetadataProvenance(snapshot.Id.Offset - 1, snapshot.Id.Epoch, snapshot.LastContainedLogTimeMs);
                _state.Load(snapshot.Records.Select(MetadataRecordSerde.Deserialize), provenance);
                _transactions.Clear();
                _images.SetCommitted(_state.Image);
                Committed(provenance.LastContainedOffset);
                _lastWritten = _lastCommitted;
            })
        );

    /// <inheritdoc/>
    public void HandleCommit(IReadOnlyList<CommittedBatch> batches) =>
        _loop.Post(() =>
            Guard(() =>
            {
                foreach (var batch in batches)
                {
                    // This controller already replayed its own records when it wrote them.
                    if (_claimedEpoch == batch.Epoch)
                        continue;
                    ReplayBatch(batch.Records.Select(MetadataRecordSerde.Deserialize).ToList(), batch.BaseOffset, batch.Epoch, batch.AppendTimestampMs);
                    FailurePoint.Reach("controller.commit.replayed");
                    _lastWritten = batch.LastOffset;
                    _images.SetCommitted(_state.Image);
                }
                Committed(batches[^1].LastOffset);
            })
        );

    /// <inheritdoc/>
    public void HandleLeaderChange(LeaderAndEpoch leader) =>
        _loop.Post(() =>
            Guard(() =>
            {
                if (_claimedEpoch is not null && _claimedEpoch != leader.Epoch)
                    Renounce(leader);
                if (leader.IsLeader(_options.NodeId) && _claimedEpoch is null)
                    Claim(leader.Epoch);
                else if (!leader.IsLeader(_options.NodeId) && _claimedEpoch is not null)
                    Renounce(leader);
            })
        );

    /// <summary>Shuts down the controller and fails pending requests.</summary>
    public async ValueTask DisposeAsync()
    {
        _isActive = false;
        _loop.Post(() => _deferred.FailAll(ShuttingDown()));
        _loop.Close();
        if (!_options.OwnThread)
            _loop.RunPending();
        await _loop.Completion.Ended();
        _deferred.FailAll(ShuttingDown());
        _active.TrySetCanceled();
        _loop.Dispose();
    }

    private static KafkaException ShuttingDown() => new(ErrorCode.RequestTimedOut, "The controller is shutting down.");

    private static KafkaException NotController(LeaderAndEpoch leader) =>
        new(ErrorCode.NotController, leader.LeaderId is { } id ? $"The active controller appears to be node {id}." : "No controller appears to be active.");

    private void Claim(int epoch)
    {
        _claimedEpoch = epoch;
        _lastWritten = _lastCommitted;
        _lastVoters = -1;
        QuorumControllerLogMessages.Activated(_logger, _options.NodeId, epoch, _lastWritten + 1);
        // Check the state instead of the log: an earlier bootstrap may have been reverted or left as an open transaction.
        var isLogEmpty = _state.MetadataVersion == 0 && _state.Image.Cluster.Brokers.IsEmpty;
        var records = ActivationRecords.Generate(
            _options.Bootstrap,
            isLogEmpty,
            _transactions.OpenOffset,
            _state.MetadataVersion,
            _state.EffectiveConfig.GetText("min.insync.replicas")!
        );
        if (isLogEmpty)
        {
            QuorumControllerLogMessages.Bootstrapping(_logger, _options.Bootstrap.Records.Count, _options.Bootstrap.Source, _options.Bootstrap.MetadataVersion);
        }
        _state.IsNewCluster = isLogEmpty;
        if (records.Count > 0)
            Append(records);
        _cluster.Activate();
        _deferred.Add(_lastWritten, error =>
        {
            if (error is not null)
                return;
            _isActive = true;
            _active.TrySetResult();
            Activated?.Invoke();
        });
        _deferred.CompleteUpTo(_lastCommitted);
        StartPeriodicTasks(epoch);
    }

    private void Renounce(LeaderAndEpoch leader)
    {
        QuorumControllerLogMessages.Renounced(_logger, _options.NodeId);
        _claimedEpoch = null;
        _isActive = false;
        // Revert uncommitted records. Any that are committed later are replayed from the log.
        if (_images.Revert() is { } image)
            _state.Revert(image);
        _transactions.Clear();
        _replication.Deactivate();
        _youngTopics.Clear();
        _deferred.FailAll(NotController(leader));
    }

    /// <summary>Replays and writes records as one batch.</summary>
    private void Append(IReadOnlyList<VersionedRecord> changes)
    {
        var records = LeaderEpochFloor.Apply(_state, changes, _time.GetUtcNow());
        var values = MetadataRecordSerde.Serialize(records);
        var topicsBefore = _state.Image.Topics;
        // Replay first, so that records that are inconsistent with the state never reach the log.
        ReplayBatch(records, _lastWritten + 1, _claimedEpoch!.Value, _time.GetUtcNow().ToUnixTimeMilliseconds());
        FailurePoint.Reach("controller.append.replayed");
        // Track the image before appending, so that the state can be reverted if this node has lost leadership.
        _images.Written(_lastWritten + records.Count, _state.Image);
        var last = _raft.ScheduleAppend(_claimedEpoch.Value, values);
        if (last != _lastWritten + records.Count)
        {
            throw new InvalidOperationException(
                $"A batch of {records.Count} records was expected to end at {_lastWritten + records.Count}, but ends at {last}."
            );
        }
        FailurePoint.Reach("controller.append.scheduled");
        _lastWritten = last;
        _lastAppend = _time.GetTimestamp();
        _uncleanElections.Observe(topicsBefore, changes);
    }

    /// <summary>Appends a voter set change.</summary>
    private void AppendVoters(short? kraftVersion, VoterSet voters)
    {
        var last = _raft.ScheduleVoters(_claimedEpoch!.Value, kraftVersion, voters);
        var expected = _lastWritten + (kraftVersion is null ? 1 : 2);
        if (last != expected)
            throw new InvalidOperationException($"A voter set change was expected to end at offset {expected}, but ends at {last}.");
        _lastWritten = _lastVoters = last;
        _images.Written(last, _state.Image);
    }

    private void ReplayBatch(IReadOnlyList<VersionedRecord> records, long baseOffset, int epoch, long timestampMs)
    {
        if (records.Count == 0)
            return;
        List<(IMetadataRecord Record, long Offset)> visible = new(records.Count);
        for (var i = 0; i < records.Count; i++)
            _transactions.Add(records[i], baseOffset + i, visible);
        var delta = _state.Replay(visible, new MetadataProvenance(baseOffset + records.Count - 1, epoch, timestampMs));
        if (_claimedEpoch is not null && delta.Cluster is { } cluster)
            _cluster.Replayed(cluster);
    }

    private void Committed(long offset)
    {
        _lastCommitted = offset;
        _images.CommittedUpTo(offset);
        _finalized = new FeaturesBox(_state.Image.Features, offset);
        _deferred.CompleteUpTo(offset);
    }

    private void Guard(Action action)
    {
        try
        {
            action();
        }
        catch (NotLeaderException)
        {
            // Leadership was lost, but the leader change event has not arrived yet.
            if (_claimedEpoch is not null)
                Renounce(_raft.LeaderAndEpoch);
        }
        catch (Exception e)
        {
            QuorumControllerLogMessages.Failed(_logger, e);
            _isActive = false;
            _deferred.FailAll(new KafkaException(ErrorCode.UnknownServerError, e.Message, e));
            _active.TrySetException(e);
            throw;
        }
    }
}
