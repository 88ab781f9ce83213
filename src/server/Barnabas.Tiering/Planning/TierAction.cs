using Barnabas.Storage.Epochs;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Tiering.Planning;

/// <summary>A decision of the <see cref="TierPlanner"/>.</summary>
internal closed record TierAction
{
    /// <summary>A decision of <see cref="TierPlanner.PlanUpload"/>.</summary>
    public closed record Copying : TierAction;

    /// <summary>A decision of <see cref="TierPlanner.PlanVerification"/>.</summary>
    public closed record Verification : TierAction;

    /// <summary>Uploads a closed segment, or continues its <see cref="UploadAttempt"/>.</summary>
    public sealed record Upload(LocalSegment Segment) : Copying;

    /// <summary>Drops the <see cref="UploadAttempt"/>.</summary>
    public sealed record AbandonUpload(bool DeletesObjects) : Copying;

    /// <summary>Checks the objects of each segment, and passes the result to <see cref="TierPlanner.OnVerified"/>.</summary>
    public sealed record Verify(IReadOnlyList<RemoteSegment> Segments) : Verification;

    /// <summary>Lists the partition's objects, and passes the segments that lack one to <see cref="TierPlanner.OnListed"/>.</summary>
    public sealed record ListObjects(IReadOnlyList<RemoteSegment> Segments) : TierAction;

    /// <summary>Sets the offset below which local retention may delete segments. It can decrease.</summary>
    public sealed record ReleaseLocalSegments(long EndOffset) : Verification;

    /// <summary>Logs that the replica keeps local records because their copy is unusable.</summary>
    public sealed record ReportUnusableCopy(RemoteSegment Segment, string Reason) : Verification;

    /// <summary>Logs that further offsets are lost or, without ranges, that none is lost any more.</summary>
    public sealed record ReportLoss(IReadOnlyList<LostRange> Ranges) : Verification;

    /// <summary>Searches the store for the segments of a gap, and passes the result to <see cref="TierPlanner.OnSearched"/>.</summary>
    public sealed record RecoverMetadata(OffsetGap Gap) : TierAction;

    /// <summary>Adds the leader epochs of remote records to the log.</summary>
    public sealed record RestoreEpochs(IReadOnlyList<EpochEntry> Epochs) : TierAction;

    /// <param name="Offset">The new log start offset.</param>
    /// <param name="IsRetention">False if the skipped records are in neither tier, because they were deleted earlier.</param>
    public sealed record AdvanceLogStartOffset(long Offset, bool IsRetention) : TierAction;

    /// <param name="Segments">All segments that await deletion, oldest first.</param>
    /// <param name="RequiresDisabledTopic">Whether the controller must first confirm that the topic is still not tiered.</param>
    public sealed record DeleteSegments(IReadOnlyList<RemoteSegment> Segments, bool RequiresDisabledTopic) : TierAction;
}

/// <summary>The offsets [StartOffset, EndOffset) of a log that are neither local nor in a usable remote segment, and the reason for the first.</summary>
internal sealed record LostRange(long StartOffset, long EndOffset, string Reason)
{
    public override string ToString() => $"{StartOffset} to {EndOffset - 1}";
}
