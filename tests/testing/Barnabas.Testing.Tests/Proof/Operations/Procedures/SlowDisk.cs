using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Slows down the disks of one node for a few seconds, which keeps its background jobs in progress while other work runs.</summary>
internal static class SlowDisk
{
    internal static Task RunAsync(OperatorSession session) => RunAsync(session, session.Random.Pick(session.Cluster.AllNodes));

    internal static async Task RunAsync(OperatorSession session, SimulatedNode node)
    {
        var process = node.Process;
        session.Log($"slow down the disks of node {node.Id}");
        process.SlowestDisk = TimeSpan.FromMilliseconds(session.Random.Pick(20, 200));
        process.DiskStallRate = session.Random.Pick(0.05, 0.2);
        process.MaxDiskStall = TimeSpan.FromMilliseconds(session.Random.Pick(50, 500));
        await session.DelayAsync(TimeSpan.FromSeconds(1) + session.Random.UpToSeconds(3));
        if (session.Random.OneIn(3))
        {
            // The kill usually interrupts a job.
            node.Kill();
            node.Start();
            return;
        }
        var cluster = session.Cluster;
        (process.SlowestDisk, process.DiskStallRate, process.MaxDiskStall) = (cluster.SlowestDisk, cluster.DiskStallRate, cluster.MaxDiskStall);
    }
}
