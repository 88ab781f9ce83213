namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Stops or kills all nodes, then starts them in a random order.</summary>
internal static class ClusterRestart
{
    internal static async Task RunAsync(OperatorSession session)
    {
        session.Log("restart the cluster");
        foreach (var node in session.Random.Shuffled(session.Cluster.AllNodes))
            await session.TakeDownAsync(node);
        foreach (var node in session.Random.Shuffled(session.Cluster.AllNodes))
        {
            await session.DelayAsync(session.Random.UpToSeconds(0.5));
            node.Start();
        }
    }
}
