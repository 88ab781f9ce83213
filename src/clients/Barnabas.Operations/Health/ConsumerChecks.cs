using Barnabas.Operations.Diagnostics;

namespace Barnabas.Operations.Health;

/// <summary>Reports the faults in a diagnosis of all groups and topics. They concern applications, so they do not make the cluster unhealthy.</summary>
internal static class ConsumerChecks
{
    // HealthChecks reports these with their own severity. A topic is missing only if it has just been deleted.
    private static readonly Cause[] Excluded =
    [
        Cause.PartitionOffline,
        Cause.BelowMinIsr,
        Cause.HangingTransaction,
        Cause.UnlistedTransaction,
        Cause.TopicMissing,
    ];

    public static List<Finding> Run(DiagnosisSnapshot snapshot)
    {
        var diagnosis = Diagnoser.Diagnose(snapshot);
        var faults = diagnosis.Findings.Where(one => one.Cause.Kind == CauseKind.Fault && !Excluded.Contains(one.Cause));
        var failed = snapshot.Failures.Count > 0 ? Incomplete(diagnosis.Gaps[0].Problem) : null;
        var omitted = snapshot.OmittedGroups > 0 ? Incomplete($"{snapshot.OmittedGroups} groups exceed the limit.") with { Severity = Severity.Info } : null;
        return Finding.Sort([failed ?? omitted, .. faults.Select(one => new Finding(Severity.Info, one.Cause.Code, one.Problem, one.Remedy))]);
    }

    public static Finding Incomplete(string reason) =>
        Finding.Unknown(
            Severity.Warning,
            "consumers-unchecked",
            $"Some consumers were not checked. {reason}",
            "To check one group, run: barnabas explain group NAME"
        );
}
