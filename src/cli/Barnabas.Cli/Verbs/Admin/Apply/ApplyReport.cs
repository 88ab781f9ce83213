using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Cli.Verbs.Clients.DeadLetters;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>Prints a plan and its result, as text or as one JSON object. Errors and warnings also go to standard error.</summary>
internal sealed class ApplyReport(VerbContext context, TextWriter output, bool isJson)
{
    public const string Failed = "failed";
    public const string Drift = "drift";

    private const int MaxPrintedProblems = 50;

    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The exception that ended the run, for its hint.</summary>
    public Exception? Cause { get; set; }

    public static string Count(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    public static void PrintProblems(TextWriter error, string label, List<Problem> problems)
    {
        foreach (var problem in problems.Take(MaxPrintedProblems))
            error.WriteLine(DeadLetterTable.Printable($"{label}: {problem}"));
        if (problems.Count > MaxPrintedProblems)
            error.WriteLine($"{label}: {problems.Count - MaxPrintedProblems} more are not shown.");
    }

    public void PrintPlan(Plan plan)
    {
        foreach (var change in Applier.StepsOf(plan).SelectMany(step => step))
        {
            Print($"{(change.IsCreation ? '+' : '~')} {change.Kind} {change.Name}".TrimEnd());
            foreach (var one in change.Differences)
                Print(
                    $"    {one.Key}: {(change.IsCreation ? "" : $"{Show(one.From)} -> ")}{Show(one.To)}{(one.Risk is null ? "" : $"  (irreversible: {one.Risk})")}"
                );
        }
        output.Flush();

        static string Show(string? value) =>
            value is null ? "(unset)"
            : value.Length == 0 ? "\"\""
            : value;
    }

    public void Complete(Plan plan, HashSet<Change> applied, List<ConnectorOutcome> connectors, string status)
    {
        foreach (var connector in connectors)
            Print(
                $"Connector {connector.Name} is {connector.State}, with {Count(connector.Tasks, "task")}{(connector.Reason is null ? "." : $": {connector.Reason}")}"
            );
        if (isJson)
            output.WriteLine(ToJson(plan, applied, connectors, status).ToJsonString(Readable));
        output.Flush();
        PrintProblems(context.Error, "Warning", plan.Warnings);
        PrintProblems(context.Error, "Error", plan.Errors);
        if (Cause is not null)
            context.WriteHintFor(Cause);

        var (changes, faults) = (Count(plan.Changes.Count, "change"), connectors.Count(connector => connector.IsFault));
        var needsOption = plan.Changes.Exists(change => change.Differences.Any(difference => difference.Risk is not null));
        var summary =
            plan.Errors.Count > 0 && applied.Count == 0 ? "Nothing was applied."
            : plan.Errors.Count > 0 ? $"Applied {applied.Count} of {changes}. Run the command again to continue."
            : plan.Changes.Count == 0 ? "No changes."
            : status == Drift ? $"{changes} to apply{(needsOption ? $", with {ApplyRun.IrreversibleOption}" : "")}."
            : $"Applied {changes}.";
        Print(summary + (faults == 0 ? "" : $" {Count(faults, "connector")} failed or did not start; see barnabas explain connector NAME."));
        output.Flush();
    }

    private static JsonObject ToJson(Plan plan, HashSet<Change> applied, List<ConnectorOutcome> connectors, string status) =>
        new()
        {
            ["status"] = status,
            ["changes"] = ToArray(Applier.StepsOf(plan).SelectMany(step => step), change => new()
                {
                    ["action"] = change.IsCreation ? "create" : "update",
                    ["kind"] = change.Kind,
                    ["name"] = change.Name,
                    ["file"] = change.Place.File,
                    ["line"] = change.Place.Line,
                    ["differences"] = ToArray(change.Differences, ToJson),
                    ["applied"] = applied.Contains(change),
                }),
            ["connectors"] = ToArray(connectors, connector => new()
                {
                    ["name"] = connector.Name,
                    ["state"] = connector.State,
                    ["tasks"] = connector.Tasks,
                    ["reason"] = connector.Reason,
                }),
            ["warnings"] = ToArray(plan.Warnings, ToJson),
            ["errors"] = ToArray(plan.Errors, ToJson),
        };

    private static JsonObject ToJson(Difference difference) =>
        new()
        {
            ["key"] = difference.Key,
            ["from"] = difference.From,
            ["to"] = difference.To,
            ["irreversible"] = difference.Risk,
        };

    private static JsonObject ToJson(Problem problem) =>
        new()
        {
            ["file"] = problem.Place?.File,
            ["line"] = problem.Place is { Line: > 0 } ? problem.Place.Line : null,
            ["key"] = problem.Place is { Key.Length: > 0 } ? problem.Place.Key : null,
            ["message"] = problem.Message,
        };

    private static JsonArray ToArray<T>(IEnumerable<T> items, Func<T, JsonObject> convert) => new([.. items.Select(convert)]);

    private void Print(string line)
    {
        if (!isJson)
            output.WriteLine(DeadLetterTable.Printable(line));
    }
}
