using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Protocol;

namespace Barnabas.Operations.Diagnostics;

/// <summary>The result of <see cref="Diagnoser.Diagnose"/>.</summary>
/// <param name="Findings">The causes, with the faults first.</param>
/// <param name="Gaps">The questions that the evidence leaves open, starting with what could not be read.</param>
/// <param name="Offsets">The offsets of the readable partitions.</param>
internal sealed record Diagnosis(IReadOnlyList<Explanation> Findings, IReadOnlyList<Explanation> Gaps, IReadOnlyList<PartitionOffsets> Offsets);

/// <summary>The offsets of a partition. Only the diagnosis of a group or a sink has committed offsets.</summary>
internal sealed record PartitionOffsets(TopicPartition Partition, long Start, long End, long LastStable, long? Committed);

/// <summary>A cause and its evidence. Each value is a <see cref="long"/> or untrusted text.</summary>
internal sealed partial record Explanation(Cause Cause, IReadOnlyDictionary<string, object> Evidence)
{
    private const int MaxTextLength = 1000;

    public string Problem => Fill(Cause.Problem, Evidence);

    public RiskyStep? Step { get; init; }

    public string Remedy => FormatRemedy(Cause.Remedy, RiskyStep.TemplateOf);

    /// <summary>Returns the remedy and its step, from the English templates or their translations.</summary>
    public string FormatRemedy(string template, Func<StepKind, string> stepTemplateOf) =>
        Step is null ? Fill(template, Evidence) : $"{Fill(template, Evidence)} {Step.Format(stepTemplateOf)}";

    /// <summary>Replaces the placeholders of a cause's template, or of its translation.</summary>
    public static string Fill(string template, IReadOnlyDictionary<string, object> evidence) =>
        Placeholder().Replace(template, match => Convert.ToString(evidence[match.Groups[1].Value], CultureInfo.InvariantCulture)!);

    /// <summary>Shortens a name or message that a client has chosen, and removes its control characters.</summary>
    public static string Printable(string text) => string.Concat(text.Take(MaxTextLength).Select(c => char.IsControl(c) ? ' ' : c));

    public override string ToString() => $"{Problem} {Remedy}";

    [GeneratedRegex(@"\{(\w+)\}")]
    private static partial Regex Placeholder();
}
