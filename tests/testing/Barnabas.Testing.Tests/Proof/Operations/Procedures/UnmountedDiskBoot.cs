namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>
/// Starts a broker while one of its disks is not mounted, then mounts the disk and restarts the broker. The broker may fail to start, but no record
/// may be lost, even if it was the last broker to stop and is therefore the only in-sync replica.
/// </summary>
internal static class UnmountedDiskBoot
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(5);

    internal static async Task RunAsync(OperatorSession session)
    {
        var brokers = session.Random.Shuffled(session.Cluster.Nodes);
        var node = brokers[^1];
        var stopped = session.Random.OneIn(3) ? brokers : [node];
        foreach (var broker in stopped)
            await broker.StopAsync();
        var disk = session.Random.Pick([.. node.Disks.MountPoints]);
        session.Log($"boot node {node.Id} without mounting {disk}");
        node.Disks.Unmount(disk);
        session.Trial.NodeWithUnmountedDisk = node;
        foreach (var broker in stopped)
            broker.Start();
        await session.WaitAsync(() => node.Started.IsCompleted, StartTimeout);
        if (node.Started.IsFaulted)
            session.Log($"Node {node.Id} did not start: {node.Started.Exception.InnerException!.Message}");
        else
            await session.DelayAsync(TimeSpan.FromSeconds(1));
        await session.TakeDownAsync(node);
        session.Log($"mount {disk} on node {node.Id}");
        node.Disks.Mount(disk);
        session.Trial.NodeWithUnmountedDisk = null;
        node.Start();
    }
}
