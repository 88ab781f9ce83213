using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Stops, kills, pauses, isolates or powers off one node of a healthy cluster, and brings it back.</summary>
internal static class NodeFailure
{
    internal static Task RunAsync(OperatorSession session) => RunAsync(session, session.Random.Pick(session.Cluster.AllNodes));

    internal static async Task RunAsync(OperatorSession session, SimulatedNode node)
    {
        switch (session.Random.Next(8))
        {
            case 0:
                node.Pause();
                break;
            case 1:
                session.Log($"isolate node {node.Id}");
                session.Cluster.Network.CutOff(node.Machine);
                break;
            case 2 or 3:
                await node.StopAsync();
                break;
            case 4 or 5 when CanLoseUnflushedRecords(session, node):
                node.PowerOff();
                // The broker must leave the ISR first. Without ELR it could otherwise be re-elected with a shorter log.
                if (node.Config.IsBroker)
                    await session.WaitUntilFencedAsync(node);
                break;
            default:
                node.Kill();
                break;
        }
        await session.DelayAsync(session.Random.UpToSeconds(session.Random.Pick(0.1, 3)));
        session.Cluster.Network.Heal();
        node.Resume();
        node.Start();
    }

    private static bool CanLoseUnflushedRecords(OperatorSession session, SimulatedNode node) =>
        session.Trial.Watch.FindSyncProblem() is null
        && session.AllPartitions.All(partition => !partition.Replicas.Contains(node.Id) || (partition.Isr.Length > 1 && !partition.IsReassigning));
}
