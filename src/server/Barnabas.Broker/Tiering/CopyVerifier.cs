using Barnabas.Broker.Replication;
using Barnabas.Storage;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Planning;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Executes a replica's verifications and listings, and reports the results to its planner. A failure of the store throws an <see cref="IOException"/> and
/// leaves the earlier results, so that an outage neither stops local retention nor counts as a loss.
/// </summary>
internal sealed class CopyVerifier(Partition partition, TieringContext context, TierPlanner planner)
{
    private const int MaxLoggedRanges = 10;
    private const string Advice = "Check the location and its lifecycle rules, and restore the objects";
    private const string AdviceAfterRestore =
        "This broker's data is older than the store, as after the restore of a backup, so the cluster may have deleted these records or their topic since. "
        + "Delete such a topic again, or restore the objects";

    /// <summary>Executes an action of <see cref="TierPlanner.PlanVerification"/>.</summary>
    public Task ExecuteAsync(TierAction.Verification action, UnifiedLog log, ReplicaView view, CancellationToken cancellation)
    {
        return action switch
        {
            TierAction.Verify verify => VerifyAsync(verify.Segments, log, view, cancellation),
            TierAction.ReleaseLocalSegments release => RunNow(() => log.SetUploadedEndOffset(release.EndOffset, view.Log)),
            TierAction.ReportUnusableCopy copy => RunNow(() => TieringLogMessages.SegmentNotVerified(context.Logger, copy.Segment, copy.Reason)),
            TierAction.ReportLoss loss => RunNow(() => ReportLoss(loss.Ranges)),
        };

        static Task RunNow(Action step)
        {
            step();
            return Task.CompletedTask;
        }
    }

    public Task ListAsync(TierAction.ListObjects listing, ReplicaView view, CancellationToken cancellation) =>
        context.Listings.RunAsync(async () => planner.OnListed(view, await context.Layout.FindUnlistedAsync(listing.Segments, cancellation)), cancellation);

    private void ReportLoss(IReadOnlyList<LostRange> ranges)
    {
        if (ranges.Count == 0)
        {
            TieringLogMessages.LossEnded(context.Logger, partition.TopicPartition);
            return;
        }
        var offsets = string.Join(", ", ranges.Take(MaxLoggedRanges)) + (ranges.Count > MaxLoggedRanges ? " and others" : "");
        var advice = context.Ownership.IsRestored ? AdviceAfterRestore : Advice;
        TieringLogMessages.OffsetsLost(context.Logger, offsets, partition.TopicPartition, ranges[0].Reason, advice, ranges[^1].EndOffset);
    }

    private async Task VerifyAsync(IReadOnlyList<RemoteSegment> segments, UnifiedLog log, ReplicaView view, CancellationToken cancellation)
    {
        foreach (var (segment, damage) in await context.Ownership.QueryAsync(FindDamageAsync, static found => found.Count > 0, cancellation))
            planner.OnVerified(segment, damage, context.Elapsed);

        async Task<List<(RemoteSegment Segment, string Damage)>> FindDamageAsync()
        {
            List<(RemoteSegment Segment, string Damage)> found = [];
            foreach (var segment in segments)
            {
                if (await context.Layout.FindDamageAsync(segment, cancellation) is { } damage)
                    found.Add((segment, damage.Message.TrimEnd('.')));
                else
                    await AcceptAsync(segment, log, view);
            }
            segments = found.ConvertAll(static entry => entry.Segment);
            return found;
        }
    }

    // A segment with other records gets no result. Readers could not distinguish it from a second upload, so the local records must stay.
    private async Task AcceptAsync(RemoteSegment segment, UnifiedLog log, ReplicaView view)
    {
        if (planner.NeedsComparison(segment) && await context.Comparison.DiffersAsync(segment, log, view.Log))
            throw new InvalidDataException(
                $"the segment {segment} has other records than the log, as after the restore of a backup. The local segments are kept. To resume uploads, "
                    + "save the remote records with barnabas tiered-storage restore, disable tiering with deletion, and enable it again"
            );
        planner.OnVerified(segment, damage: null, context.Elapsed);
    }
}
