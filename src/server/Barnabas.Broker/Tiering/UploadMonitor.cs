using Barnabas.Broker.Replication;
using Barnabas.Client.Admin;
using Barnabas.Storage;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Planning;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Measures the upload lag and the lost offsets of one replica, and the time for which its uploads have made no progress. Takes no lock of the log and
/// performs no I/O, so it works while an upload or the disk hangs. Thread-safe.
/// </summary>
internal sealed class UploadMonitor(
    Partition partition,
    TieringContext context,
    TierPlanner planner,
    SegmentCopier copier,
    ReplicaLoop upload,
    ReplicaLoop verify
)
{
    private readonly Lock _lock = new();
    private long? _waitingSince;
    private long _steps;
    private long _brokerSteps;

    /// <summary>Returns the status, or null on a follower without a problem. Call this periodically, to time a stall from its beginning.</summary>
    public TierStatus? Observe()
    {
        lock (_lock)
        {
            var status =
                partition.IsLeader ? Measure(partition.Log)
                : planner.LacksObjects && partition.Log.Config.Tiering is not null ? new(UploadState.ObjectsNotFound)
                : null;
            var (steps, brokerSteps) = (copier.Progress.Steps, context.Traffic.UploadSteps);
            // With a backlog, a partition can wait long for its turn while the broker uploads others.
            var hasProgressed = steps != _steps || (copier.Progress.IsQueued && !upload.HasLastRunFailed && brokerSteps != _brokerSteps);
            (_steps, _brokerSteps) = (steps, brokerSteps);
            if (status is null or { State: UploadState.Active or UploadState.Disabled, LagSegments: 0 })
            {
                _waitingSince = null;
                return status;
            }

            if (hasProgressed || _waitingSince is null)
                _waitingSince = context.Time.GetTimestamp();
            var waited = context.Time.GetElapsedTime(_waitingSince.Value);
            // A closed segment normally waits for the next run of the task.
            if (status.State == UploadState.Active)
                waited -= context.TaskInterval;
            return status with { StalledMs = Math.Max(0, (long)waited.TotalMilliseconds) };
        }
    }

    private TierStatus Measure(UnifiedLog log)
    {
        if (partition.AwaitsRemoteEnd)
            return new(UploadState.AwaitingRemoteEnd);
        if (context.Segments.Find(partition.Id) is not { } remote)
            return new(UploadState.Loading);
        var lost = planner.FindLoss(remote, log.LogStartOffset, log.LocalLogStartOffset, Lineage.Of(log));
        var loss = OffsetLoss.Of(lost.ConvertAll(static range => (range.StartOffset, range.EndOffset)));
        if (log.Config.Tiering is not { IsCopyDisabled: false })
            return new(UploadState.Disabled, planner.SumUsableBytes(remote)) { Loss = loss };
        var (segments, stable) = (log.Segments, log.LastStableOffset);
        var uploaded = remote.CoveredUntil(log.LocalLogStartOffset, Lineage.Of(log), planner.IsDamaged);
        var (count, bytes) = (0, 0L);
        for (var i = 0; i + 1 < segments.Length && segments[i + 1].BaseOffset <= stable; i++)
        {
            if (segments[i + 1].BaseOffset > uploaded)
                (count, bytes) = (count + 1, bytes + segments[i].Size);
        }

        var state =
            !context.Segments.HasTopic ? UploadState.NoMetadataTopic
            : upload.IsFailing || (verify.IsFailing && planner.AwaitsVerification) ? UploadState.Failing
            : UploadState.Active;
        return new(state, planner.SumUsableBytes(remote), count, bytes) { Loss = loss };
    }
}
