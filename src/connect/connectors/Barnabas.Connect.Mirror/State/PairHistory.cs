using Barnabas.Connect.Mirror.Formats;

namespace Barnabas.Connect.Mirror.State;

/// <summary>The histories of both directions between one source partition and its remote partition. No I/O.</summary>
/// <param name="Direction">The direction of the topic.</param>
/// <param name="Own">This flow's history.</param>
/// <param name="Opposite">The history of the flow that copies from this flow's target to its source, or null.</param>
internal sealed record PairHistory(TopicDirection Direction, FlowHistory Own, FlowHistory? Opposite)
{
    /// <summary>The histories of this partition with remote topics that were deleted.</summary>
    public IReadOnlyList<FlowHistory> OtherTargets { get; init; } = [];

    /// <summary>The histories of this remote partition with source topics that were deleted.</summary>
    public IReadOnlyList<FlowHistory> OtherSources { get; init; } = [];

    /// <summary>The target offset after the last copy from a source topic that was deleted and not refilled by the opposite flow, or zero.</summary>
    public long EarlierSourceEnd => Opposite is null ? OtherSources.Max(history => history.Last?.Target) ?? 0 : 0;

    /// <summary>Whether the source's latest copies came from the target, so that this flow's stored offset is outdated.</summary>
    public bool OppositeRanLast =>
        Opposite is not null
        && (Opposite.Generation == Own.Generation ? !Own.HasRuns || Opposite.Last?.Target > Own.CopiedEnd : Opposite.Generation > Own.Generation);

    /// <summary>Whether the opposite flow ran last, and did more than claim an empty partition.</summary>
    public bool HasCopies => OppositeRanLast && Opposite is { HasRuns: true } or { Generation: > 0 };

    /// <summary>Whether the opposite flow has handed its copies over, and this flow has not started since.</summary>
    public bool AwaitsStart => HasCopies && Direction.Opposite?.HandoverGeneration > Opposite!.Generation;

    /// <summary>Whether the source's new records are copies from the target.</summary>
    public bool ReceivesCopies => HasCopies && !AwaitsStart;

    /// <summary>Whether the opposite flow has only claimed the topic, and this flow may take it over.</summary>
    public bool IsContested => Role == FlowRole.Opposed && Direction is { AllowsTakeover: true, Opposite.IsEstablished: false };

    /// <summary>The topic's role, unless the opposite flow has written to this partition without a handover that ends it.</summary>
    public FlowRole Role =>
        Direction.Role switch
        {
            FlowRole.Active when IsOverrun || (OppositeRanLast && !Direction.IsHandedOver) => FlowRole.Opposed,
            FlowRole.Promoted when Direction.Own.Handover?.Stage == HandoverStage.TakenOver && OppositeRanLast => FlowRole.Opposed,
            var role => role,
        };

    /// <summary>Whether the stored indexes show that the opposite flow has copied this flow's records despite its handover.</summary>
    public bool IsOverrun =>
        Direction.IsHandedOver && Own.Start is { } start && start.Generation == Direction.Opposite!.HandoverGeneration && Opposite?.CopiedEnd > start.Target;
}
