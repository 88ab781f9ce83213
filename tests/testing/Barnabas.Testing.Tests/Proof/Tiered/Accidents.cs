using Barnabas.Protocol;
using Barnabas.Testing.Tests.Proof.Operations;
using Barnabas.Testing.Tests.Tiered;
using Barnabas.Testing.Worlds;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Testing.Tests.Proof.Tiered;

/// <summary>Destroys data that replication does not protect: all replicas of a partition, the metadata since a backup, or the oldest objects.</summary>
internal sealed class Accidents(TieringTrial trial)
{
    /// <summary>Whether acknowledged records that were not uploaded may be lost.</summary>
    internal bool HasLostRecords { get; private set; }

    /// <summary>Whether records of <c>__remote_log_metadata</c> may be lost.</summary>
    internal bool HasLostRemoteMetadata { get; private set; }

    private Random Random => trial.Random;

    internal Task CauseAsync(TopicPartition partition, TimeProvider time) =>
        Random.Next(8) switch
        {
            0 or 1 => DestroyAsync(partition, $"delete every log of {partition}", node => Delete(node, partition), time),
            2 or 3 => DestroyAsync(partition, $"replace the disks of all replicas of {partition}", ReplaceDisks, time),
            4 or 5 => RestoreBackupAsync(partition, time),
            6 => RestoreBackupAsync(new(RemoteLogRecords.Topic, 0), time),
            _ => ExpireObjects(partition),
        };

    internal DirectoryBackup BackUpMetadata() => new(trial.Controller.Disks, MetadataDirectoryOf(trial.Controller));

    /// <summary>Restarts the cluster with an older metadata log.</summary>
    internal void RestoreMetadata(DirectoryBackup backup)
    {
        Log("restore older metadata");
        HasLostRecords = HasLostRemoteMetadata = true;
        foreach (var node in trial.Cluster.AllNodes)
            node.Kill();
        trial.Uploads.OnRemoteMetadataLost();
        foreach (var history in trial.Histories)
            history.OnMetadataRestored();
        backup.Restore(trial.Controller.Disks);
        foreach (var node in trial.Cluster.Nodes)
            DirectoryBackup.Delete(node.Disks, MetadataDirectoryOf(node));
        foreach (var node in trial.Cluster.AllNodes)
            node.Start();
    }

    private static string MetadataDirectoryOf(SimulatedNode node) => $"{node.Config.MetadataLogDir}/__cluster_metadata-0";

    private static IEnumerable<string> DirectoriesOf(SimulatedNode node, TopicPartition partition) =>
        node.Config.LogDirs.Select(directory => $"{directory}/{partition}").Where(node.Disks.DirectoryExists);

    private static void Delete(SimulatedNode node, TopicPartition partition)
    {
        foreach (var directory in DirectoriesOf(node, partition))
            DirectoryBackup.Delete(node.Disks, directory);
    }

    private void ReplaceDisks(SimulatedNode node)
    {
        HasLostRemoteMetadata = true;
        foreach (var directory in node.Config.LogDirs)
            node.Disks.Replace(directory);
        node.FormatNewDisks();
    }

    private async Task RestoreBackupAsync(TopicPartition partition, TimeProvider time)
    {
        var nodes = NodesOf(partition);
        await Task.WhenAll(nodes.Select(node => TieringOperator.StopAsync(node, time)));
        var backups = (
            from node in nodes
            from path in DirectoriesOf(node, partition)
            where !node.IsUp && node.Disks.FileExists($"{Path.GetDirectoryName(path)}/.kafka_cleanshutdown")
            select (Node: node, Path: path, Backup: new DirectoryBackup(node.Disks, path))
        ).ToList();
        nodes.ForEach(node => node.Start());
        await Task.Delay(Random.UpToSeconds(4), time);
        await DestroyAsync(partition, $"restore an older backup of {partition}", Restore, time);

        void Restore(SimulatedNode node)
        {
            HasLostRemoteMetadata |= partition.Topic == RemoteLogRecords.Topic;
            if (backups.Find(copy => copy.Node == node && node.Disks.DirectoryExists(copy.Path)).Backup is { } backup)
                backup.Restore(node.Disks);
            else
                Delete(node, partition);
            // The broker would reject a log that ends before its recovery point as damaged.
            foreach (var directory in node.Config.LogDirs)
            {
                node.Disks.DeleteFile($"{directory}/recovery-point-offset-checkpoint");
                node.Disks.FlushDirectory(directory);
            }
        }
    }

    private async Task DestroyAsync(TopicPartition partition, string description, Action<SimulatedNode> destroy, TimeProvider time)
    {
        var nodes = NodesOf(partition);
        if (Random.OneIn(2))
            await Task.WhenAll(nodes.Select(node => TieringOperator.StopAsync(node, time)));
        Log(description);
        HasLostRecords = true;
        nodes.ForEach(node => node.Kill());
        nodes.ForEach(destroy);
        if (HasLostRemoteMetadata)
            trial.Uploads.OnRemoteMetadataLost();
        nodes.ForEach(node => node.Start());
    }

    private List<SimulatedNode> NodesOf(TopicPartition partition) =>
        [.. (trial.Image.Topics.FindPartition(partition.Topic, partition.Partition)?.Replicas ?? []).Select(id => trial.Cluster.Nodes[id - 1])];

    private Task ExpireObjects(TopicPartition partition)
    {
        Log($"a lifecycle rule expires the oldest objects of {partition}");
        trial.Uploads.Expire(partition.Partition, Random.Next(1, 4));
        return Task.CompletedTask;
    }

    private void Log(string message) => trial.World.LogEvent("accident", message);
}
