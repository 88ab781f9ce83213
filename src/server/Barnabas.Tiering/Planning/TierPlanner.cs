using Barnabas.Protocol;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Ownership;

namespace Barnabas.Tiering.Planning;

/// <summary>
/// Decides the next actions of one tiered replica, and alone decides that a copy is safe: its upload is recorded as finished, it has the replica's leader
/// epochs and records, and this broker has found its objects. Each Plan method serves one loop, so that a hung upload delays no other, and returns null if
/// nothing is due. The loops and the readers report facts through the On methods. Performs no I/O. Thread-safe.
/// </summary>
internal sealed class TierPlanner
{
    /// <summary>The interval of the search for lost objects, in retention checks. By default, that is one hour.</summary>
    public const int RetentionChecksPerListing = 12;

    private const int SegmentsPerVerification = 16;

    private readonly Lock _lock = new();
    private readonly CopyLedger _copies = new();
    private (int LeaderEpoch, TimeSpan At)? _listed;
    private OffsetGap? _searchedGap;
    private OffsetGap? _lostGap;
    private Uuid? _reportedCopy;
    private List<LostRange> _reportedLoss = [];
    private volatile bool _lacksObjects;
    private volatile bool _awaitsVerification;

    /// <summary>Whether the release of local segments has stopped at a recorded copy that is damaged.</summary>
    public bool LacksObjects => _lacksObjects;

    /// <summary>Whether uploads and the release of local segments wait for the verification of a recorded copy.</summary>
    public bool AwaitsVerification => _awaitsVerification;

    /// <summary>Whether the latest verification found a missing or corrupt object. Takes no lock.</summary>
    public bool IsDamaged(RemoteSegment segment) => _copies.IsDamaged(segment);

    /// <summary>Whether a verification must compare the segment with the local records. This broker has then neither uploaded nor verified it.</summary>
    public bool NeedsComparison(RemoteSegment segment)
    {
        lock (_lock)
            return !_copies.IsIntact(segment);
    }

    /// <summary>Plans the release of local segments, the verifications and their reports. They share a loop, so that they take effect in order.</summary>
    public TierAction.Verification? PlanVerification(ReplicaView view)
    {
        lock (_lock)
        {
            _copies.Trim(view.Remote);
            if (!view.IsTiered)
                return null;
            var (safeEnd, blocker) = FindSafeEnd(view);
            _lacksObjects = blocker is not null && IsDamaged(blocker);
            _awaitsVerification = blocker is not null && !_lacksObjects;
            if (Math.Min(safeEnd, view.Log.HighWatermark) is var end && end != view.ReleasedEndOffset)
                return new TierAction.ReleaseLocalSegments(end);
            if (blocker is not null && _copies.ReasonOf(blocker) is { } reason && _reportedCopy != blocker.Id)
            {
                _reportedCopy = blocker.Id;
                return new TierAction.ReportUnusableCopy(blocker, reason);
            }
            return SelectForVerification(view, safeEnd) is { Count: > 0 } segments ? new TierAction.Verify(segments) : PlanLossReport(view);
        }
    }

    /// <summary>Plans the upload of the first segment without a safe copy, or the end of an attempt that no longer serves that purpose.</summary>
    public TierAction.Copying? PlanUpload(ReplicaView view, UploadAttempt? attempt)
    {
        lock (_lock)
        {
            var (safeEnd, blocker) = FindSafeEnd(view);
            var next = view.Log.Segments.SkipLast(1).FirstOrDefault(segment => segment.NextOffset > safeEnd);
            var isDue = view is { IsLeader: true, Config.Tiering.IsCopyDisabled: false } && next != default && next.NextOffset <= view.Log.LastStableOffset;
            if (isDue && blocker is not null && !IsDamaged(blocker))
                return null;
            if (attempt is not null && !(isDue && next == attempt.Source && CanContinue(view, attempt)))
                return PlanAbandonment(view.Remote, attempt);
            return isDue && view is { HasMetadataTopic: true, AreUploadsPaused: false } ? new TierAction.Upload(next) : null;
        }
    }

    /// <summary>
    /// The uploader deletes the objects only if their deletion is recorded, because a leader's cleanup can precede a write. The next leader may continue its
    /// log after any other copy, and deletes it otherwise.
    /// </summary>
    /// <param name="remote">Null while the metadata is loading.</param>
    /// <param name="attempt">The upload.</param>
    public static TierAction.AbandonUpload PlanAbandonment(RemotePartition? remote, UploadAttempt attempt) =>
        new(
            DeletesObjects: remote is not null
                && attempt.IsStartRecorded
                && remote.Find(attempt.Segment.Id)?.State is (null or RemoteSegmentState.DeleteStarted)
        );

    /// <summary>Plans the search for lost objects: in each new leader epoch, periodically, and at each retention check while offsets are lost.</summary>
    public TierAction.ListObjects? PlanListing(ReplicaView view)
    {
        lock (_lock)
        {
            var interval = view.RetentionCheckInterval * (_reportedLoss.Count > 0 ? 1 : RetentionChecksPerListing);
            var isRecent = _listed is { } last && last.LeaderEpoch == view.LeaderEpoch && view.Elapsed - last.At < interval;
            return view is { IsLeader: true, IsTiered: true } && !isRecent && view.Remote.Readable(view.Log.LogStartOffset) is { Count: > 0 } segments
                ? new(segments)
                : null;
        }
    }

    /// <summary>A follower searches each gap once, because its leader has no gap if it still has those records locally.</summary>
    public TierAction.RecoverMetadata? PlanRecovery(ReplicaView view) =>
        view.IsTiered
        && (view.IsLeader || (view.IsInSyncFollower && AwaitsSearch(view)))
        && RemoteRetention.FindUnexplainedGap(view.Remote, view.Log) is { } gap
            ? new(gap)
            : null;

    /// <summary>Precedes <see cref="PlanLogStartOffset"/>, which skips the offsets before the first leader epoch.</summary>
    public static TierAction.RestoreEpochs? PlanEpochs(ReplicaView view) =>
        view.IsTiered && RemoteRetention.MissingEpochs(view.Remote, view.Log) is { Count: > 0 } epochs ? new(epochs) : null;

    /// <summary>Followers adopt the leader's log start offset.</summary>
    public TierAction.AdvanceLogStartOffset? PlanLogStartOffset(ReplicaView view)
    {
        if (view is not { IsLeader: true, IsTiered: true, Remote: var remote, Log: var log })
            return null;
        if (RemoteRetention.SkipDeleted(remote, log) is var start && start > log.LogStartOffset && !AwaitsSearch(view))
            return new(start, IsRetention: false);
        var expired = RemoteRetention.ExpiredUntil(remote, log, view.Config, view.NowMs);
        return expired > log.LogStartOffset ? new(expired, IsRetention: true) : null;
    }

    /// <summary>A former leader may not know that tiered storage has been enabled again, and would delete its successor's uploads.</summary>
    public TierAction.DeleteSegments? PlanDeletion(ReplicaView view)
    {
        if (view is not { IsLeader: true, AreDeletionsPaused: false })
            return null;
        // The log start offset of an untiered log is that of its local segments, and is no reason to delete.
        var segments = RemoteRetention.Deletable(view.Remote, view.Log, view.Config, view.LeaderEpoch, IsDamaged);
        if (!view.IsTiered)
            segments.RemoveAll(segment => !TieringHistory.AllowsDeletion(view.Config, view.DisabledAtMs, segment));
        segments.AddRange(RemoteRetention.ExpiredAbandoned(view.Remote, view.Log, view.Config, view.LeaderEpoch, view.NowMs));
        return segments.Count > 0 ? new(segments, RequiresDisabledTopic: !view.IsTiered) : null;
    }

    /// <summary>Reports the result of a verification, which is also the last step of an upload. A failure of the store is not a result.</summary>
    /// <param name="segment">The segment.</param>
    /// <param name="damage">The description of a missing or corrupt object, or null. Ignored if the deletion of the segment has started.</param>
    /// <param name="now">The time on the clock of <see cref="ReplicaView.Elapsed"/>.</param>
    public void OnVerified(RemoteSegment segment, string? damage, TimeSpan now)
    {
        lock (_lock)
        {
            if (damage is null)
                _copies.RecordIntact(segment, now);
            else if (segment.State == RemoteSegmentState.CopyFinished)
                _copies.RecordDamage(segment, damage, now);
        }
    }

    /// <summary>Reports the segments with an object that a complete listing lacks.</summary>
    public void OnListed(ReplicaView view, IEnumerable<RemoteSegment> unlisted)
    {
        lock (_lock)
        {
            _listed = (view.LeaderEpoch, view.Elapsed);
            _copies.RecordListing([.. unlisted.Select(static segment => segment.Id)]);
        }
    }

    /// <summary>Reports that a read has found a missing or corrupt object.</summary>
    public void OnReadFailed(RemoteSegment segment)
    {
        lock (_lock)
            _copies.Suspect(segment.Id);
    }

    /// <summary>Reports a completed search of the store.</summary>
    /// <returns>Whether the gap's offsets are lost, because a repeated search has found none of them.</returns>
    public bool OnSearched(OffsetGap gap, bool hasFoundSegments)
    {
        lock (_lock)
        {
            (_lostGap, _searchedGap) = (!hasFoundSegments && gap == _searchedGap ? gap : null, gap);
            return _lostGap is not null;
        }
    }

    /// <summary>Returns the lost offsets among the remote ones, [from, to), in order.</summary>
    public List<LostRange> FindLoss(RemotePartition remote, long from, long to, Lineage lineage)
    {
        List<LostRange> lost = [];
        lock (_lock)
        {
            // Metadata that lacks some segments may also lack the copy that has replaced a damaged one.
            if ((!_copies.HasDamage && _lostGap is null) || AwaitsSearch(RemoteRetention.FindUnexplainedGap(remote, from, to, lineage)))
                return lost;
            var next = from;
            foreach (var (segment, start, end) in remote.Ranges(from, to, lineage, IsDamaged))
            {
                AddGap(next, start);
                if (_copies.ReasonOf(segment) is { } reason)
                    Add(start, end, reason);
                next = end;
            }
            AddGap(next, to);
            return lost;
        }

        void AddGap(long start, long end)
        {
            if (_lostGap is { } gap)
                Add(Math.Max(start, gap.StartOffset), Math.Min(end, gap.EndOffset), "They are neither in __remote_log_metadata nor in the store");
        }

        void Add(long start, long end, string reason)
        {
            if (start < end && lost is [.., var last] && last.EndOffset == start)
                lost[^1] = last with { EndOffset = end };
            else if (start < end)
                lost.Add(new(start, end, reason));
        }
    }

    /// <summary>Returns the size of the readable segments that are not damaged.</summary>
    public long SumUsableBytes(RemotePartition remote) => Math.Max(0, remote.Usage.Bytes - (_copies.HasDamage ? _copies.SumDamagedBytes(remote) : 0));

    private static bool CanContinue(ReplicaView view, UploadAttempt attempt) =>
        view.LogInstance == attempt.Origin.LogInstance
        && view.Log.TruncationCount == attempt.Origin.Log.TruncationCount
        && (!attempt.IsStartRecorded || view.Remote.Find(attempt.Segment.Id)?.State == RemoteSegmentState.CopyStarted);

    /// <summary>Whether the store may have segments that the metadata lacks. The log start offset must not skip their offsets.</summary>
    private bool AwaitsSearch(ReplicaView view) => AwaitsSearch(RemoteRetention.FindUnexplainedGap(view.Remote, view.Log));

    private bool AwaitsSearch(OffsetGap? gap)
    {
        lock (_lock)
            return gap is not null && gap != _searchedGap;
    }

    /// <returns>The offset up to which the local records have safe copies, and the recorded copy at that offset, which is damaged or unknown.</returns>
    private (long EndOffset, RemoteSegment? Blocker) FindSafeEnd(ReplicaView view)
    {
        var offset = view.Log.LocalLogStartOffset;
        while (view.Remote.Find(offset, view.Lineage, IsDamaged) is { } range)
        {
            if (!_copies.IsIntact(range.Segment))
                return (offset, range.Segment);
            offset = range.EndOffset;
        }
        return (offset, null);
    }

    private List<RemoteSegment> SelectForVerification(ReplicaView view, long safeEnd)
    {
        var (remote, log) = (view.Remote, view.Log);
        if (_awaitsVerification)
            return [.. Usable(safeEnd, log.LogEndOffset).Where(segment => !_copies.IsIntact(segment)).Take(SegmentsPerVerification)];
        // Local retention deletes this segment next, and its copy may have been verified days ago.
        if (safeEnd > log.LocalLogStartOffset && Due(Usable(log.LocalLogStartOffset, safeEnd).Take(1), view.RetentionCheckInterval) is [_] oldestLocal)
            return oldestLocal;
        if (_lacksObjects && Due(remote.Readable(safeEnd, safeEnd + 1).Where(IsDamaged), view.TaskInterval) is [_, ..] blockers)
            return blockers;
        if (view.IsLeader)
            _copies.RecheckDamage(view.Elapsed, view.RetentionCheckInterval);
        if (_copies.TakeSuspects(remote, SegmentsPerVerification) is [_, ..] suspects)
            return suspects;
        // Lifecycle rules start with the oldest objects, and a listing does not show whether an object can be read.
        var oldestRemote = Usable(log.LogStartOffset, log.LocalLogStartOffset).Take(1);
        return view.IsLeader ? Due(oldestRemote, view.RetentionCheckInterval * RetentionChecksPerListing) : [];

        IEnumerable<RemoteSegment> Usable(long from, long to) =>
            remote.Ranges(from, to, view.Lineage, IsDamaged).Select(static range => range.Segment).Where(segment => !IsDamaged(segment));

        List<RemoteSegment> Due(IEnumerable<RemoteSegment> segments, TimeSpan interval) =>
            [.. segments.Where(segment => !_copies.IsVerifiedSince(segment, view.Elapsed - (interval > view.TaskInterval ? interval : view.TaskInterval)))];
    }

    private TierAction.ReportLoss? PlanLossReport(ReplicaView view)
    {
        var before = _reportedLoss;
        var lost = _reportedLoss = view.IsLeader ? FindLoss(view.Remote, view.Log.LogStartOffset, view.Log.LocalLogStartOffset, view.Lineage) : [];
        var hasGrown = lost.Exists(range => !before.Exists(known => known.StartOffset <= range.StartOffset && range.EndOffset <= known.EndOffset));
        var hasEnded = view.IsLeader && lost.Count == 0 && before.Count > 0;
        return hasGrown || hasEnded ? new(lost) : null;
    }
}
