using Barnabas.Raft.Driver;
using Barnabas.Storage;

namespace Barnabas.Broker.Node;

/// <summary>
/// Fails startup if this node is the only voter and has partition data but an empty metadata log. Starting a new metadata log would turn all existing
/// partitions into stray logs.
/// </summary>
internal static class LostMetadataCheck
{
    /// <exception cref="InvalidDataException">The metadata log is empty although there are partitions.</exception>
    public static void Verify(RaftDriver raft, LogManager logs, IDisk disk, string metadataLogDir)
    {
        if (!raft.IsOnlyVoterWithEmptyLog)
            return;
        foreach (var directory in logs.LiveDirectories)
        {
            if (disk.List(directory.Path).FirstOrDefault(entry => IsPartition(disk, directory.Path, entry)).Name is not { } name)
                continue;
            throw new InvalidDataException(
                $"The metadata log in {metadataLogDir} is missing or empty, but {directory.Path} contains partitions such as {name}. "
                    + $"Restore {LogFileNames.ClusterMetadataTopic}-0 from a backup. To start without the topics instead, move their directories away."
            );
        }
    }

    private static bool IsPartition(IDisk disk, string directory, DiskEntry entry) =>
        entry.IsDirectory
        && LogFileNames.TryParsePartitionDirectory(entry.Name, out var partition)
        && entry.Name == LogFileNames.PartitionDirectory(partition.Value)
        && partition.Value.Topic != LogFileNames.ClusterMetadataTopic
        && disk.FileExists(Path.Combine(directory, entry.Name, LogFileNames.PartitionMetadata));
}
