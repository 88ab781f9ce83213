using Barnabas.Broker.Cache;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Moves leadership and ISR membership away from the replicas in a full log directory. It reports their directory as lost (KIP-858), so any controller,
/// including Apache Kafka's, removes them from the ISR. When disk space is available again, it reports the real directory and the replicas catch up. The last
/// ISR member is kept so that it stays readable. Thread-safe.
/// </summary>
internal sealed class DiskFullHandler(int localId, ReplicaManager replicas, ReplicationContext context, AssignmentsManager assignments, MetadataCache metadata)
{
    /// <summary>
    /// The number of disk space checks for which a follower on a full disk stays in the ISR, so that its leader can leave first. Disks of equal size fill up at
    /// the same time, so the leader's disk may also be full.
    /// </summary>
    private const int FollowerGraceChecks = 3;

    private readonly Lock _lock = new();
    private readonly HashSet<LogDirectory> _affectedDirectories = [];
    private readonly Dictionary<TopicIdPartition, (int PartitionEpoch, int Checks)> _unchanged = [];

    /// <summary>Updates the replicas' directory assignments based on free disk space. Called once per second for each directory.</summary>
    public void CheckDirectory(LogDirectory directory)
    {
        using var scope = _lock.EnterScope();
        var isFull = directory.State.IsFull;
        if (isFull)
            _affectedDirectories.Add(directory);
        if (!_affectedDirectories.Contains(directory) || directory.Id == Uuid.Zero || !metadata.Image.Features.SupportsDirectoryAssignment)
            return;
        var areBack = !isFull;
        foreach (var (partition, registration) in ReplicasIn(directory))
        {
            var isLost = registration.Directory(localId) == DirectoryId.Lost;
            areBack &= !isLost;
            if (isFull && CanBeSpared(partition, registration))
                assignments.Assign(partition, DirectoryId.Lost);
            // If all ISR members left at the same time, one must become the leader again so that the partition is readable.
            else if (isFull ? registration.Leader < 0 : isLost)
                assignments.Assign(partition, directory.Id);
        }
        if (!areBack)
            return;
        _affectedDirectories.Remove(directory);
        if (_affectedDirectories.Count == 0)
            _unchanged.Clear();
    }

    private IEnumerable<(TopicIdPartition Partition, PartitionRegistration Registration)> ReplicasIn(LogDirectory directory)
    {
        foreach (var partition in replicas.Partitions)
        {
            if (ReferenceEquals(partition.Log.LogDirectory, directory.State))
                yield return (IdOf(partition.TopicPartition, partition.TopicId), partition.Registration);
        }
        if (!directory.State.IsFull)
            yield break;
        foreach (var (partition, topicId) in replicas.AwaitingDiskSpace)
        {
            if (metadata.Image.Topics.FindPartition(partition.Topic, partition.Partition) is { } registration)
                yield return (IdOf(partition, topicId), registration);
        }
    }

    private static TopicIdPartition IdOf(TopicPartition partition, Uuid topicId) => new(topicId, partition.Topic, partition.Partition);

    private bool CanBeSpared(TopicIdPartition partition, PartitionRegistration registration)
    {
        var checks = _unchanged.GetValueOrDefault(partition) is var known && known.PartitionEpoch == registration.PartitionEpoch ? known.Checks + 1 : 1;
        _unchanged[partition] = (registration.PartitionEpoch, checks);
        return registration.Isr.Contains(localId)
            && registration.Isr.Any(id => id != localId && context.IsAlive(id))
            && (registration.Leader == localId || checks > FollowerGraceChecks);
    }
}
