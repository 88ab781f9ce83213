using Barnabas.Broker.Replication;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Tiering;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Planning;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Executes the decisions of the <see cref="TierPlanner"/> for one replica that is tiered or still has remote segments. Each kind of action has a separate
/// loop, so that retention frees the local disk even while the store hangs. Nothing is planned before the partition's remote log metadata is loaded.
/// </summary>
internal sealed class TieredReplica
{
    private readonly Partition _partition;
    private readonly TieringContext _context;
    private readonly SegmentCopier _copier;
    private readonly CopyVerifier _verifier;
    private readonly SegmentDeleter _deleter;
    private readonly LogManager _logs;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ReplicaLoop _verify;
    private readonly ReplicaLoop _upload;
    private readonly ReplicaLoop _expire;
    private readonly ReplicaLoop _delete;
    private readonly ReplicaLoop _recover;
    private readonly ReplicaLoop _list;
    private readonly List<(ReplicaLoop Loop, Task Task)> _loops = [];

    public TieredReplica(Partition partition, TieringContext context, CopyLimits limits, SegmentDeleter deleter, LogManager logs)
    {
        (_partition, _context, _deleter, _logs) = (partition, context, deleter, logs);
        (_copier, _verifier) = (new(partition, context, Planner, limits), new(partition, context, Planner));
        _verify = new("verify the remote segments of", partition.TopicPartition, context);
        _upload = new("upload the segments of", partition.TopicPartition, context);
        _expire = new("apply the retention of", partition.TopicPartition, context);
        _delete = new("delete the remote segments of", partition.TopicPartition, context);
        _recover = new("recover the remote log metadata of", partition.TopicPartition, context);
        _list = new("check for lost remote segments of", partition.TopicPartition, context);
        Uploads = new(partition, context, Planner, _copier, _upload, _verify);
        Start(_verify, VerifyAsync);
        Start(_upload, UploadAsync);
        Start(_expire, ExpireAsync);
        Start(_delete, DeleteAsync);
        Start(_recover, RecoverAsync);
        Start(_list, ListAsync);

        void Start(ReplicaLoop loop, Func<CancellationToken, Task<bool>> step) => _loops.Add((loop, loop.RunAsync(step, _stopping.Token)));
    }

    public Partition Partition => _partition;

    public TierPlanner Planner { get; } = new();

    public UploadMonitor Uploads { get; }

    /// <summary>Whether repeated searches have left a gap, whose offsets cannot be read.</summary>
    public bool HasUnrecoveredGap => _recover.IsFailing;

    public bool AreDeletionsFailing => _delete.IsFailing;

    /// <summary>The segments that the leader has yet to delete, and their size.</summary>
    public (int Segments, long Bytes) DeleteLag { get; private set; }

    /// <summary>Runs the tasks now, after a change of the role or the configuration.</summary>
    public void Wake() => _loops.ForEach(static entry => entry.Loop.Wake());

    /// <summary>Stops the tasks, and abandons an unfinished upload unless the broker is stopping.</summary>
    public async Task StopAsync(CancellationToken brokerStopping)
    {
        await _stopping.CancelLaterAsync();
        foreach (var (_, task) in _loops)
            await task;
        try
        {
            brokerStopping.ThrowIfCancellationRequested();
            if (_copier.Attempt is { } attempt)
                await _copier.AbandonAsync(TierPlanner.PlanAbandonment(_context.Segments.Find(_partition.Id), attempt), brokerStopping);
        }
        catch (OperationCanceledException) when (brokerStopping.IsCancellationRequested)
        {
            // The partition's leader deletes the unfinished copy.
        }
        catch (Exception error) when (TieringContext.IsExpected(error))
        {
            _context.ReportFailure("delete an unfinished upload of", _partition.TopicPartition, error);
        }
    }

    private Task<ReplicaView?> DescribeAsync(UnifiedLog log) => _context.Workers.RunAsync(() => Describe(log));

    /// <summary>May block on the disk. Returns null while the remote log metadata is loading.</summary>
    private ReplicaView? Describe(UnifiedLog log)
    {
        var (leaderEpoch, wasLeader) = (_partition.LeaderEpoch, _partition.IsLeader && !_partition.AwaitsRemoteEnd);
        var state = log.LocalTier.Describe();
        if (_context.Segments.Find(_partition.Id) is not { } remote)
            return null;
        return new()
        {
            Log = state,
            LogInstance = log,
            ReleasedEndOffset = log.UploadedEndOffset,
            Config = log.Config,
            Remote = remote,
            HasMetadataTopic = _context.Segments.HasTopic,
            IsLeader = wasLeader && _partition.IsLeader,
            IsInSyncFollower = !_partition.IsLeader && _partition.Registration is { HasLeader: true, Isr: var isr } && isr.Contains(_context.LocalId),
            LeaderEpoch = leaderEpoch,
            AreUploadsPaused = _context.Ownership.PausesUploads,
            AreDeletionsPaused = _context.Ownership.PausesDeletions,
            DisabledAtMs = _context.History.DisabledAtMs(_partition.TopicId),
            NowMs = _context.NowMs,
            Elapsed = _context.Elapsed,
            TaskInterval = _context.TaskInterval,
            RetentionCheckInterval = _context.Config.Current.GetInterval("log.retention.check.interval.ms"),
        };
    }

    private async Task<bool> VerifyAsync(CancellationToken cancellation)
    {
        var log = _partition.Log;
        if (await DescribeAsync(log) is not { } view || Planner.PlanVerification(view) is not { } action)
            return false;
        await _verifier.ExecuteAsync(action, log, view, cancellation);
        if (action is TierAction.Verify)
            _upload.Wake();
        return true;
    }

    private async Task<bool> UploadAsync(CancellationToken cancellation)
    {
        var log = _partition.Log;
        if ((!_partition.IsLeader && _copier.Attempt is null) || await DescribeAsync(log) is not { } view)
            return false;
        if (Planner.PlanUpload(view, _copier.Attempt) is not { } action)
            return false;
        await (
            action switch
            {
                TierAction.AbandonUpload abandonment => _copier.AbandonAsync(abandonment, cancellation),
                TierAction.Upload upload => _copier.UploadAsync(upload.Segment, log, view, cancellation),
            }
        );
        if (action is TierAction.Upload)
            _verify.Wake();
        return true;
    }

    private async Task<bool> ListAsync(CancellationToken cancellation)
    {
        if (_partition.IsLeader && await DescribeAsync(_partition.Log) is { } view && Planner.PlanListing(view) is { } listing)
        {
            await _verifier.ListAsync(listing, view, cancellation);
            _verify.Wake();
        }
        return false;
    }

    private async Task<bool> RecoverAsync(CancellationToken cancellation)
    {
        if (
            (_partition.IsLeader || HasGap(_partition.Log))
            && await DescribeAsync(_partition.Log) is { } view
            && Planner.PlanRecovery(view) is { Gap: var gap }
        )
        {
            var recovery = new MetadataRecovery(_partition.Id, _context);
            var hasFound = await _context.Ownership.QueryAsync(() => recovery.RecoverAsync(view.Remote, gap, cancellation), found => !found, cancellation);
            if (Planner.OnSearched(gap, hasFound))
                throw new IOException(
                    $"offsets {gap.StartOffset} to {gap.EndOffset - 1} are neither in __remote_log_metadata nor in the store. Restore the objects, or "
                        + "skip their records with kafka-delete-records.sh"
                );
            _expire.Wake();
        }
        return false;
    }

    private bool HasGap(UnifiedLog log) =>
        _context.Segments.Find(_partition.Id) is { } remote
        && RemoteRetention.FindUnexplainedGap(remote, log.LogStartOffset, log.LocalLogStartOffset, Lineage.Of(log)) is not null;

    private async Task<bool> ExpireAsync(CancellationToken cancellation)
    {
        var log = _partition.Log;
        var before = log.LogStartOffset;
        var executed = await _context.Workers.RunAsync(() => Expire(log));
        if (log.LogStartOffset == before)
            return false;
        await _logs.CheckpointLogStartOffsetsAsync([log]);
        _partition.CompleteFollowerFetches();
        _delete.Wake();
        return executed is { IsRetention: false };
    }

    private TierAction.AdvanceLogStartOffset? Expire(UnifiedLog log)
    {
        log.DropRemoteLogIfDisabled();
        var view = Describe(log);
        if (view is not null && TierPlanner.PlanEpochs(view) is { } restore)
        {
            log.LocalTier.RestoreRemoteEpochs(restore.Epochs, view.Log);
            view = Describe(log);
        }
        if (view is null || Planner.PlanLogStartOffset(view) is not { } advance)
            return null;
        if (!advance.IsRetention)
            TieringLogMessages.OffsetsSkipped(_context.Logger, view.Log.LogStartOffset, advance.Offset - 1, _partition.TopicPartition);
        log.AdvanceLogStartOffset(advance.Offset, advance.IsRetention ? "retention across both tiers" : "the records are in neither tier", view.Log);
        return advance;
    }

    private async Task<bool> DeleteAsync(CancellationToken cancellation)
    {
        var log = _partition.Log;
        var view = !_partition.IsLeader
            ? null
            : await _context.Workers.RunAsync(() =>
            {
                // Otherwise the log would start at offsets that are about to be deleted.
                log.DropRemoteLogIfDisabled();
                return Describe(log);
            });
        var deletion = view is null ? null : Planner.PlanDeletion(view);
        if (deletion is null || (deletion.RequiresDisabledTopic && !await IsStillDisabledAsync(cancellation)))
        {
            DeleteLag = default;
            return false;
        }

        DeleteLag = (deletion.Segments.Count, deletion.Segments.Sum(static segment => (long)segment.Size));
        await _deleter.DeleteSomeAsync(_partition.Id, deletion.Segments, cancellation);
        return true;
    }

    private async Task<bool> IsStillDisabledAsync(CancellationToken cancellation) =>
        !TieredTopics.IsTiered(await _context.FetchCurrentImageAsync(cancellation), _partition.TopicPartition.Topic);
}
