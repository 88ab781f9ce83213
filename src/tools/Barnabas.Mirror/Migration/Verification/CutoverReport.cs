using Barnabas.Operations;
using Barnabas.Operations.Health;
using Barnabas.Server;

namespace Barnabas.Mirror.Migration.Verification;

/// <summary>Result of a verification: its findings, and the numbers of topics, partitions, groups and records that it compared.</summary>
internal sealed record CutoverReport(IReadOnlyList<Finding> Findings, int Topics = 0, int Partitions = 0, int Groups = 0, long Records = 0)
{
    public bool IsSafe => Findings.All(finding => finding.Severity == Severity.Info);

    private string Verdict =>
        !IsSafe ? "Cutover is NOT safe."
        : Findings.Any(finding => finding.Code == CutoverChecks.AbortedRecords) ? "Cutover is safe for consumers with isolation.level=read_committed."
        : "Cutover is safe.";

    public string ToText() =>
        string.Join(
            '\n',
            [
                .. Findings.OrderByDescending(finding => finding.Severity).Select(FindingFormat.ToText),
                $"Compared {Summaries.Count(Topics, "topic")}, {Summaries.Count(Partitions, "partition")} and {Summaries.Count(Groups, "group")}. "
                    + $"Matching records: {Records:N0}.",
                Verdict,
            ]
        );

    public string ToJson() =>
        JsonText.Of(json =>
        {
            json.WriteStartObject();
            json.WriteBoolean("safe", IsSafe);
            json.WriteNumber("topics", Topics);
            json.WriteNumber("partitions", Partitions);
            json.WriteNumber("groups", Groups);
            json.WriteNumber("records", Records);
            json.WriteFindings(Findings);
            json.WriteEndObject();
        });
}
