using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>Plans, applies and exports 2,000 topics and 5,000 ACLs. The baseline is a tenth of them, on another broker.</summary>
internal sealed class ApplyRow : IRow
{
    private const string FirstPlan = "plan for an empty cluster, large : small input";
    private const string Apply = "apply, large : small input";
    private const string SecondPlan = "plan without changes, large : small input";
    private const string Export = "export, large : small input";
    private const string Unit = "s/2,000 topics";
    private const int Topics = 2_000;

    private static readonly Goal Linear = Goal.Max(1.3);
    private static readonly Goal LinearWithin5Seconds = Goal.Max(1.3, most: 5);

    public string Name => "apply/2000-topics";

    public IReadOnlyList<Figure> Figures { get; } =
    [new(FirstPlan, Unit, LinearWithin5Seconds), new(Apply, Unit, Linear), new(SecondPlan, Unit, LinearWithin5Seconds), new(Export, Unit, Linear)];

    public bool NeedsOwnBroker => true;

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var topics = context.Options.Scale(Topics, atLeast: 40);
        await RunAsync(context, Side.Kafka, topics / 10);
        await RunAsync(context, Side.Barnabas, topics);
    }

    private static async Task RunAsync(RowContext context, Side side, int topics)
    {
        var acls = topics * 5 / 2;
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
        await MeasureAsync(Apply, $"Applied {topics + acls} changes.", "apply", file);
        await MeasureAsync(SecondPlan, "No changes.", "apply", "--dry-run", file);
        await MeasureAsync(Export, $"Exported {topics} topics, {acls} ACLs", "export", scratch.PathOf("export"));

        async Task MeasureAsync(string figure, string expected, params string[] arguments)
        {
            var barnabas = Path.Combine(context.BarnabasTools.Home, "bin", "barnabas");
            // Exit code 2 reports drift.
            string[] command = ["-c", "\"$@\" || [ $? = 2 ]", "sh", barnabas, .. arguments, "--bootstrap-server", broker.Bootstrap];
            var run = await Command.RunAsync("sh", command, context.Cancellation);
            if (!run.Output.Contains(expected, StringComparison.Ordinal))
                throw new BenchException($"barnabas {arguments[0]} did not print: {expected}");
            context.Report(side, figure, run.Seconds * Topics / topics);
        }
    }
}
