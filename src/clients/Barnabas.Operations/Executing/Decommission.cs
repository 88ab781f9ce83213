using Barnabas.Operations.Planning;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Executing;

/// <summary>Cordons a broker, moves its replicas, unregisters it and removes its voter. Completed steps are skipped.</summary>
internal static class Decommission
{
    public static async Task RunAsync(ChangeSession session, int id, bool keepsVoter, PlanOptions options)
    {
        var cluster = await session.StartAsync();
        var executor = new PlanExecutor(session, partition => partition.Replicas.Contains(id));
        session.RequireSafe(executor.WithThrottleCheck(cluster, Plan(cluster)));
        var node = new NodeRemoval(session, id);
        if (!cluster.HasNode(id))
        {
            // Before Apache Kafka 4.0, a fenced broker can be registered without being listed.
            if (session.IsDryRun || !await node.UnregisterAsync())
                session.Report.Print($"Node {id} is not a member of this cluster.");
            return;
        }

        var broker = cluster.Brokers.GetValueOrDefault(id);
        if (broker is { AcceptsReplicas: true })
            await node.CordonAsync();
        await node.CancelIncomingMovesAsync(cluster);
        if (broker is not null || cluster.PartitionsOn(id).Any())
        {
            cluster = await executor.RunAsync(session.IsDryRun ? DecommissionPlanner.AfterCancellations(cluster, id) : await session.ReadAsync(), Plan);
            // The broker goes first, because a Barnabas node whose broker is unregistered does not rejoin the quorum.
            await node.UnregisterAsync();
            await executor.ElectPreferredLeadersAsync(cluster, session.Report.Partitions);
            if (!session.IsDryRun)
                cluster = await RequireEmptyAsync(session, id, Plan);
        }

        var voter = cluster.Quorum?.Find(id);
        if (voter is not null && keepsVoter)
        {
            session.Report.Print($"Node {id} stays a voter. Restart it with process.roles=controller.");
            return;
        }
        if (voter is not null)
            await node.RemoveVoterAsync(voter, mayRejoin: voter.IsCaughtUp && broker is not { IsLive: true, AutoJoins: false });
        if (!session.IsDryRun)
            session.Report.Print($"Node {id} is decommissioned. Stop it and disable its service: it registers again if it restarts.");

        ReassignmentPlan Plan(ClusterState state) => DecommissionPlanner.Plan(state, id, keepsVoter, options);
    }

    // The protocol has no conditional unregistration, so a topic with a manual assignment can still arrive after the last check.
    private static async Task<ClusterState> RequireEmptyAsync(ChangeSession session, int id, Func<ClusterState, ReassignmentPlan> plan)
    {
        var cluster = await session.ReadAsync();
        if (cluster.PartitionsOn(id).Select(partition => partition.Id).ToList() is { Count: > 0 } late)
            throw new OperationException(
                $"Broker {id} was assigned new replicas: {Summaries.Of(late)}. Keep its disks, restart it, and run the command again."
            );
        session.RequireSafe(plan(cluster));
        return cluster;
    }
}
