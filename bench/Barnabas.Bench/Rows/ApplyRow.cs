using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>Plans, applies and exports 2,000 topics and 5,000 ACLs. The baseline of each plan is its goal.</summary>
internal sealed class ApplyRow : IRow
{
    private const string FirstPlan = "plan for an empty cluster : goal";
    private const string SecondPlan = "plan without changes : goal";
    private const double GoalSeconds = 5;

    public string Name => "apply/2000-topics";

    public IReadOnlyList<Figure> Figures { get; } =
    [new(FirstPlan, "s", Goal.Max(1)), new("apply", "s"), new(SecondPlan, "s", Goal.Max(1)), new("export", "s")];

    public bool NeedsOwnBroker => true;

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var (topics, acls) = (context.Options.Scale(2_000), context.Options.Scale(5_000));
        await using var broker = await context.StartBrokerAsync(
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:ANONYMOUS"
        );
        using var scratch = new ScratchDirectory(context.Options.WorkFolder, "apply");
        string[] lines =
        [
            "topics:",
            .. Enumerable.Range(0, topics).Select(index => $"  topic-{index}:\n    partitions: 1\n    config:\n      retention.ms: 30d"),
            "acls:",
            .. Enumerable.Range(0, acls).Select(index => $"  - principal: User:user-{index}\n    allow: Read\n    topic: topic-{index % topics}"),
        ];
        var file = scratch.PathOf("cluster.yaml");
        await File.WriteAllLinesAsync(file, lines, context.Cancellation);

        await MeasureAsync(FirstPlan, $"{topics + acls} changes to apply.", "apply", "--dry-run", file);
        await MeasureAsync("apply", $"Applied {topics + acls} changes.", "apply", file);
        await MeasureAsync(SecondPlan, "No changes.", "apply", "--dry-run", file);
        await MeasureAsync("export", $"Exported {topics} topics, {acls} ACLs", "export", scratch.PathOf("export"));
        context.Report(Side.Kafka, FirstPlan, GoalSeconds);
        context.Report(Side.Kafka, SecondPlan, GoalSeconds);

        async Task MeasureAsync(string figure, string expected, params string[] arguments)
        {
            var barnabas = Path.Combine(context.BarnabasTools.Home, "bin", "barnabas");
            // Exit code 2 reports drift.
            string[] command = ["-c", "\"$@\" || [ $? = 2 ]", "sh", barnabas, .. arguments, "--bootstrap-server", broker.Bootstrap];
            var run = await Command.RunAsync("sh", command, context.Cancellation);
            if (!run.Output.Contains(expected, StringComparison.Ordinal))
                throw new BenchException($"barnabas {arguments[0]} did not print: {expected}");
            context.Report(figure, run.Seconds);
        }
    }
}
