using Barnabas.Cli.Framework.Arguments;
using Barnabas.Operations.Executing;
using Barnabas.Operations.Planning;

namespace Barnabas.Cli.Verbs.Admin.Maintenance;

/// <summary>barnabas cluster rebalance: spreads replicas and leaders evenly across racks and brokers.</summary>
internal sealed class RebalanceVerb()
    : ChangeVerb("cluster rebalance", "Spreads replicas and leaders evenly across racks and brokers, with minimal data movement.")
{
    protected override async Task ChangeAsync(ChangeSession session, ArgumentSet call, PlanOptions options)
    {
        var initial = await session.StartAsync();
        // Later partitions are left out, so that the command ends even if topics are created continuously.
        var known = initial.Partitions.Select(partition => partition.Id).ToHashSet();
        var executor = new PlanExecutor(session, partition => known.Contains(partition.Id));
        var result = await executor.RunAsync(initial, cluster =>
            RebalancePlanner.Plan(cluster with { Partitions = [.. cluster.Partitions.Where(partition => known.Contains(partition.Id))] }, options)
        );
        await executor.ElectPreferredLeadersAsync(result, known);
    }
}
