namespace Barnabas.Operations.Diagnostics;

/// <summary>Removes the observations that a proven cause already explains, because their remedies would mislead.</summary>
internal static class Consequences
{
    // These describe any quiet topic.
    private static readonly Cause[] Generic = [Cause.StartedAtEnd, Cause.NoNewRecords, Cause.NothingProduced, Cause.TopicCompacted];

    private static readonly Cause[] OfBlockedReads = [Cause.NoCommittedOffsets, Cause.ProgressUnknown, Cause.LagUnconfirmed, Cause.LagWithoutRecords];

    private static readonly Cause[] Transactions =
    [
        Cause.OpenTransaction,
        Cause.HangingTransaction,
        Cause.UnlistedTransaction,
        Cause.UnidentifiedTransaction,
        Cause.PendingOffsets,
    ];

    private static readonly Cause[] SufficientNotes =
    [
        Cause.PermissionMissing,
        Cause.StuckMember,
        Cause.OffsetsMissing,
        Cause.IdleMembers,
        Cause.MemberWithoutRecords,
        Cause.BrokersUnreachable,
    ];

    public static IEnumerable<Explanation> Remove(List<Explanation> all)
    {
        var proven = all.FindAll(one => one.Cause.Kind == CauseKind.Fault || SufficientNotes.Contains(one.Cause));
        return all.Where(one => !IsRemovable(one.Cause) || !proven.Exists(cause => Explains(cause, one.Cause) && HaveSameSubject(cause, one)));
    }

    private static bool IsRemovable(Cause cause) =>
        Generic.Contains(cause)
        || OfBlockedReads.Contains(cause)
        || cause == Cause.GroupMissing
        || cause == Cause.GroupWithoutOffsets
        || cause == Cause.NoMembers
        || cause == Cause.StuckMember;

    private static bool Explains(Explanation proven, Cause observation)
    {
        if (proven.Cause == Cause.IdleMembers || proven.Cause == Cause.MemberWithoutRecords)
            return observation == Cause.StartedAtEnd;
        // Starting a consumer whose offset is outside the log would skip records.
        if (observation == Cause.NoMembers)
            return proven.Cause == Cause.OffsetBeforeStart || proven.Cause == Cause.OffsetAfterEnd;
        if (observation == Cause.StuckMember)
            return proven.Cause == Cause.PendingOffsets;
        var deniesReads = IsPermission(proven) && proven.Evidence["operation"] is "Read" or "Describe";
        if (observation == Cause.GroupMissing || observation == Cause.GroupWithoutOffsets)
            return proven.Cause == Cause.JoinRejected || deniesReads || (observation == Cause.GroupMissing && proven.Cause == Cause.TopicMissing);
        return Generic.Contains(observation)
            || deniesReads
            || proven.Cause == Cause.UnassignedTopic
            || Transactions.Contains(proven.Cause)
            || (proven.Cause == Cause.StuckMember && observation != Cause.NoCommittedOffsets);
    }

    private static bool HaveSameSubject(Explanation one, Explanation other) =>
        Array.TrueForAll(["group", "topic"], kind =>
            NameOf(one, kind) is not { } name || NameOf(other, kind) is not { } otherName || Includes(name, otherName)
        );

    // A transaction lists several topics.
    private static bool Includes(string names, string name) => names == name || names.Split(", ").Contains(name);

    private static string? NameOf(Explanation one, string kind) =>
        one.Evidence.GetValueOrDefault(IsPermission(one) && kind.Equals(one.Evidence["resource"]) ? "name" : kind) as string;

    private static bool IsPermission(Explanation one) => one.Cause == Cause.PermissionDenied || one.Cause == Cause.PermissionMissing;
}
