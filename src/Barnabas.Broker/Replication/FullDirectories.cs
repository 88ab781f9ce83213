using Barnabas.Broker.Cache;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Gives up the replicas in a log directory that is full, for others to lead and be in sync without this one: it tells the controller that they
/// are in no directory that is online (KIP-858), upon which every controller, Apache Kafka's too, takes them out of the in-sync replicas. With
/// the first room it tells where they are, and they catch up. A replica that alone is in sync stays, so that it can be read. Thread-safe.
/// </summary>
internal sealed class FullDirectories(int localId, ReplicaManager replicas, ReplicationRules rules, AssignmentsManager assignments, MetadataCache metadata)
{
    /// <summary>Disks of equal size fill up together: followers wait whether their leader goes, lest all go at the same time.</summary>
    private const int LooksOfFollowers = 3;

    private readonly Lock _lock = new();
    private readonly HashSet<LogDirectory> _concerned = [];
    private readonly Dictionary<TopicIdPartition, (int PartitionEpoch, int Looks)> _unchanged = [];

    /// <summary>Brings what the controller knows in line with the room in a directory; called once a second for each.</summary>
    public void Look(LogDirectory directory)
    {
        using var scope = _lock.EnterScope();
        var isFull = directory.State.IsFull;
        if (isFull) _concerned.Add(directory);
        if (!_concerned.Contains(directory) || directory.Id == Uuid.Zero || !metadata.Image.Features.SupportsDirectoryAssignment) return;
        var areBack = !isFull;
        foreach (var (partition, registration) in ReplicasIn(directory))
        {
            var isLost = registration.Directory(localId) == DirectoryId.Lost;
            areBack &= !isLost;
            if (isFull && CanBeSpared(partition, registration)) assignments.Assign(partition, DirectoryId.Lost);
            // Where the others in sync went at the same time, one has to lead again, to be read.
            else if (isFull ? registration.Leader < 0 : isLost) assignments.Assign(partition, directory.Id);
        }
        if (!areBack) return;
        _concerned.Remove(directory);
        if (_concerned.Count == 0) _unchanged.Clear();
    }

    private IEnumerable<(TopicIdPartition Partition, PartitionRegistration Registration)> ReplicasIn(LogDirectory directory)
    {
        foreach (var partition in replicas.Partitions)
        {
            if (ReferenceEquals(partition.Log.LogDirectory, directory.State)) yield return (IdOf(partition.TopicPartition, partition.TopicId), partition.Registration);
        }
        if (!directory.State.IsFull) yield break;
        foreach (var (partition, topicId) in replicas.WithoutRoom)
        {
            if (metadata.Image.Topics.FindPartition(partition.Topic, partition.Partition) is { } registration) yield return (IdOf(partition, topicId), registration);
        }
    }

    private static TopicIdPartition IdOf(TopicPartition partition, Uuid topicId) => new(topicId, partition.Topic, partition.Partition);

    private bool CanBeSpared(TopicIdPartition partition, PartitionRegistration registration)
    {
        var looks = _unchanged.GetValueOrDefault(partition) is var known && known.PartitionEpoch == registration.PartitionEpoch ? known.Looks + 1 : 1;
        _unchanged[partition] = (registration.PartitionEpoch, looks);
        return registration.Isr.Contains(localId) && registration.Isr.Any(id => id != localId && rules.IsAlive(id))
            && (registration.Leader == localId || looks > LooksOfFollowers);
    }
}
