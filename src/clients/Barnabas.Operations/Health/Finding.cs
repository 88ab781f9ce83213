using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Operations.Health;

internal enum Severity
{
    /// <summary>Advice that does not make the cluster unhealthy.</summary>
    Info,

    /// <summary>Redundancy or capacity is reduced.</summary>
    Warning,

    /// <summary>Reads, writes or metadata changes fail, or the state of the cluster is unknown.</summary>
    Critical,
}

/// <summary>A problem and its remedy. The code is a stable identifier for scripts and translations.</summary>
internal sealed record Finding(Severity Severity, string Code, string Problem, string Remedy)
{
    /// <summary>
    /// Whether the finding is about something that could not be read. Its severity is Info only if the cluster does not support the check, or a limit applies.
    /// </summary>
    public bool IsUnknown { get; init; }

    public IReadOnlyList<int> Nodes { get; init; } = [];

    public IReadOnlyList<TopicPartition> Partitions { get; init; } = [];

    public static Finding Unknown(Severity severity, string code, string problem, string remedy) => new(severity, code, problem, remedy) { IsUnknown = true };

    /// <summary>Marks this finding as a check that could not be made.</summary>
    public Finding AsUnknown() => this with { IsUnknown = true };

    /// <summary>Orders a report: first what could not be read, because the rest may follow from it, and then by severity.</summary>
    public static List<Finding> Sort(IEnumerable<Finding?> findings) =>
        [.. findings.OfType<Finding>().OrderByDescending(finding => finding.IsUnknown).ThenByDescending(finding => finding.Severity)];

    /// <summary>Creates a finding that lists the affected nodes after the title. Returns null if no node is affected.</summary>
    public static Finding? ForNodes(Severity severity, string code, string title, IEnumerable<int> affected, string remedy) =>
        affected.Distinct().Order().ToList() is { Count: > 0 } ids ? new(severity, code, $"{title}: {Summaries.Of(ids)}.", remedy) { Nodes = ids } : null;

    /// <summary>Creates a finding that lists the affected partitions after the title. Returns null if no partition is affected.</summary>
    public static Finding? ForPartitions(Severity severity, string code, string title, IEnumerable<PartitionState> affected, string remedy) =>
        affected.Select(partition => partition.Id).ToList() is { Count: > 0 } ids
            ? new(severity, code, $"{title}: {Summaries.Of(ids)}.", remedy) { Partitions = ids }
            : null;

    public override string ToString() => $"{Problem} {Remedy}";
}
