using Barnabas.Cli.Verbs.Admin.Apply.Clients;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Cli.Verbs.Admin.Apply.Planning;
using Barnabas.Operations;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>One run of <c>barnabas apply</c> or <c>barnabas start --apply</c>, from the plan to the exit code.</summary>
internal sealed class ApplyRun(Definitions wanted, ApplyReport report)
{
    public const string IrreversibleOption = "--allow-irreversible";

    private const int DriftExitCode = 2;
    private const int InterruptedExitCode = 130;

    public bool IsDryRun { get; init; }

    public bool AllowsIrreversible { get; init; }

    /// <summary>Reports the errors in the files, and returns whether there are any.</summary>
    public bool RejectFiles()
    {
        if (wanted.Errors.Count > 0)
            report.Complete(Plan.Of(wanted, new()), [], [], ApplyReport.Failed);
        return wanted.Errors.Count > 0;
    }

    public async Task<int> RunAsync(ClusterClients cluster)
    {
        var (applier, plan, connectors) = (new Applier(cluster, wanted), new Plan(), new List<ConnectorOutcome>());
        try
        {
            plan = await applier.PlanAsync();
            if (!IsDryRun && !AllowsIrreversible)
            {
                var risks = plan.Changes.SelectMany(change => change.Differences).Where(difference => difference.Risk is not null);
                plan.Errors.AddRange(
                    risks.Select(one => new Problem(one.Place, $"This change {one.Risk}. To make it, run barnabas apply {IrreversibleOption}."))
                );
            }
            report.PrintPlan(plan);
            if (plan.Errors.Count == 0 && !IsDryRun)
                await applier.ExecuteAsync(plan, Applier.StepsOf(plan));
            if (plan.Errors.Count == 0)
                connectors = await applier.SettleConnectorsAsync();
        }
        catch (OperationCanceledException) when (cluster.Stop.IsCancellationRequested)
        {
            plan.Errors.Add(new(null, "Interrupted. A request that was in flight may have taken effect."));
        }
        catch (Exception error) when (error is KafkaException or OperationException or TimeoutException)
        {
            plan.Errors.Add(new(null, error.Message));
            report.Cause = error;
        }

        var (status, code) =
            plan.Errors.Count > 0 ? (ApplyReport.Failed, cluster.Stop.IsCancellationRequested ? InterruptedExitCode : 1)
            : !IsDryRun && connectors.Exists(connector => connector.IsFault) ? (ApplyReport.Failed, 1)
            : plan.Changes.Count == 0 ? ("unchanged", 0)
            : IsDryRun ? (ApplyReport.Drift, DriftExitCode)
            : ("applied", 0);
        report.Complete(plan, applier.Applied, connectors, status);
        return code;
    }
}
