namespace Barnabas.Operations.Diagnostics;

/// <summary>The causes in a connector's status and record counts.</summary>
internal static class ConnectorRules
{
    // The observations about a sink's group that follow from its own state.
    private static readonly Cause[] GroupObservations =
    [
        Cause.NoMembers,
        Cause.NoMembersLagUnknown,
        Cause.GroupWithoutOffsets,
        Cause.OffsetsMissing,
        Cause.LagUnconfirmed,
        Cause.SinkProgressUnknown,
        Cause.StuckMember,
        Cause.SlowConsumer,
        Cause.ProgressUnknown,
        Cause.StartedAtEnd,
        Cause.NoCommittedOffsets,
    ];

    private static readonly Cause[] Blockers =
    [
        Cause.ConnectorFailed,
        Cause.ConnectorPaused,
        Cause.ConnectorNotRunning,
        Cause.ConnectorWaiting,
        Cause.ConnectorBuffering,
    ];

    public static IEnumerable<Explanation> Explain(DiagnosisSnapshot snapshot)
    {
        if (snapshot.Kind != SubjectKind.Connector)
            yield break;
        (string, object) name = ("connector", snapshot.Name);
        if (snapshot.Connector is not { } connector)
        {
            yield return Cause.ConnectorMissing.With(name);
            yield break;
        }

        if (connector is { IsSink: true, HasOwnCluster: true })
            yield return Cause.OtherCluster.With(name, ("group", connector.GroupOf(snapshot.Name)));
        if (connector.Instance.Lost is var (count, reason, time))
            yield return count > 0
                ? Cause.ConnectorLostRecords.With(name, ("records", count), ("time", time), ("detail", reason))
                : Cause.ConnectorLogChanged.With(name, ("time", time), ("detail", reason));
        List<WorkState> instances = [connector.Instance, .. connector.Tasks];
        List<Explanation> blockers =
        [
            .. instances
                .Where(one => one.State == "FAILED")
                .Select(one => Cause.ConnectorFailed.With(name, ("instance", one.Name), ("detail", one.Error ?? ""))),
            .. instances
                .Where(one => one is { State: "RUNNING", WaitsFor: not null })
                .Select(one => Cause.ConnectorWaiting.With(name, ("instance", one.Name), ("detail", one.WaitsFor!))),
        ];
        if (connector.Instance.State is "PAUSED" or "STOPPED")
            blockers.Add(Cause.ConnectorPaused.With(name, ("state", connector.Instance.State)));
        else if (blockers.Count == 0 && !connector.Tasks.Any(task => task.State == "RUNNING"))
            blockers.Add(Cause.ConnectorNotRunning.With(name));
        foreach (var task in connector.Tasks.Where(task => task.Difference is not null))
            yield return Cause.ReplicaDiffers.With(name, ("instance", task.Name), ("detail", task.Difference!));
        foreach (var explanation in blockers.Concat(ExplainCounts(snapshot, connector, isBlocked: blockers.Count > 0)))
            yield return explanation;
    }

    /// <summary>Removes the observations about a sink's offsets if its status explains them, or its counts show that it reads records.</summary>
    public static IEnumerable<Explanation> RemoveConsequences(DiagnosisSnapshot snapshot, List<Explanation> all)
    {
        if (all.Exists(one => Blockers.Contains(one.Cause)))
            return all.Where(one => !GroupObservations.Contains(one.Cause));
        // A sink can commit rarely. If it has read records and holds none, its counts are more recent than its offsets.
        var isWorking =
            snapshot.Connector is { } connector
            && connector.Sum(counts => counts.Read) > 0
            && (Growth(snapshot, counts => counts.Read) > 0 || connector.Sum(counts => counts.Buffered) == 0);
        return isWorking ? all.Where(one => one.Cause == Cause.SlowConsumer || !GroupObservations.Contains(one.Cause)) : all;
    }

    private static IEnumerable<Explanation> ExplainCounts(DiagnosisSnapshot snapshot, ConnectorState connector, bool isBlocked)
    {
        (string, object) name = ("connector", snapshot.Name),
            seconds = ("seconds", snapshot.Seconds),
            read = ("read", connector.Sum(counts => counts.Read));
        var tasks = connector.Tasks.Select(task => task.Records).OfType<TaskCounts>().ToList();
        var (skipped, deadLettered) = (connector.Sum(counts => counts.Skipped - counts.Ignored), connector.Sum(counts => counts.DeadLettered));
        var reason = tasks.MaxBy(counts => counts.LastSkipAt ?? "", StringComparer.Ordinal)?.LastSkipReason ?? "not reported";
        if (skipped + deadLettered > 0)
        {
            yield return Cause.ConnectorSkipping.With(name, read, ("skipped", skipped), ("deadLettered", deadLettered), ("detail", reason)) with
            {
                Step = RiskyStep.RewindSink(snapshot),
            };
        }
        else if (connector.Sum(counts => counts.Ignored) is > 0 and var ignored)
        {
            yield return Cause.ConnectorIgnoring.With(name, read, ("ignored", ignored), ("detail", reason));
        }
        var buffered = connector.Sum(counts => counts.Buffered);
        if (connector.Sum(counts => counts.Filtered) is > 0 and var filtered && connector.Sum(counts => counts.Delivered) + buffered == 0)
            yield return Cause.ConnectorFiltering.With(name, read, ("filtered", filtered));
        if (isBlocked)
            yield break;
        if (!connector.HasCounts)
            yield return Cause.CountsUnknown.With(name);
        else if (
            snapshot.IsObserved
            && buffered > 0
            && snapshot.EarlierConnector?.Sum(counts => counts.Buffered) > 0
            && Growth(snapshot, counts => counts.Delivered) == 0
        )
            yield return Cause.ConnectorBuffering.With(
                name,
                seconds,
                ("records", buffered),
                ("detail", tasks.Select(counts => counts.BufferWaitsFor).FirstOrDefault(text => text is not null)?.TrimEnd('.') ?? "the destination")
            );
        else if (snapshot.IsObserved && !connector.IsSink && Growth(snapshot, counts => counts.Read) == 0)
            yield return Cause.SourceIdle.With(name, seconds, read);
    }

    private static long Growth(DiagnosisSnapshot snapshot, Func<TaskCounts, long> count) =>
        snapshot.Connector?.Sum(count) - snapshot.EarlierConnector?.Sum(count) ?? 0;
}
