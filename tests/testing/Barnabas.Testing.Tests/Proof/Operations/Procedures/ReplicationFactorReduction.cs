namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Lowers the replication factor while a replica that is kept is down. No in-sync replica may be removed until that replica is back in sync.</summary>
internal static class ReplicationFactorReduction
{
    internal static async Task RunAsync(OperatorSession session)
    {
        var partition = session.Random.Pick(session.Trial.Topics).PickPartition();
        var replicas = session.Random.Shuffled(session.Describe(partition).Replicas);
        if (replicas.Length < 3)
            return;
        var (node, target) = (session.Cluster.Nodes[replicas[0] - 1], replicas[..^1]);
        await session.TakeDownAsync(node);
        await session.WaitUntilFencedAsync(node);
        await session.ReassignAsync(partition, target);
        await session.DelayAsync(TimeSpan.FromSeconds(0.5));
        var current = session.Describe(partition);
        session.Trial.Hold(
            current.Replicas.Contains(replicas[^1]),
            $"The reassignment of {partition} to [{string.Join(',', target)}] removed an in-sync replica while broker {node.Id} was down: "
                + $"the ISR is [{string.Join(',', current.Isr)}]"
        );
        node.Start();
    }
}
