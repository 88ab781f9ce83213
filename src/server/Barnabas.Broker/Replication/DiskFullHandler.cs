using Barnabas.Broker.Cache;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Moves leadership and ISR membership away from the replicas that have no disk space, by making them ineligible until space is available. The last ISR member
/// is kept so that it stays readable. Thread-safe.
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

    /// <summary>Updates the replicas' eligibility based on free disk space. Called once per second for each directory.</summary>
    public void CheckDirectory(LogDirectory directory)
    {
        using var scope = _lock.EnterScope();
        var isFull = directory.State.IsFull;
        if (isFull)
            _affectedDirectories.Add(directory);
        else if (!_affectedDirectories.Contains(directory))
            return;
        foreach (var (partition, registration, lacksSpace) in ReplicasIn(directory))
        {
            if (lacksSpace && CanBeSpared(partition, registration))
                SetDiskFull(partition, directory, true);
            // If all ISR members left at the same time, one must become the leader again so that the partition is readable.
            else if (!lacksSpace || !registration.HasLeader)
                SetDiskFull(partition, directory, false);
        }
        // Last, so that the next check repeats one that an exception has interrupted.
        if (!isFull)
            _affectedDirectories.Remove(directory);
        if (_affectedDirectories.Count == 0)
            _unchanged.Clear();
    }

    // The replica may have just moved to another directory.
    private void SetDiskFull(TopicIdPartition partition, LogDirectory directory, bool isFull) =>
        assignments.Update(partition, state => (state.Directory ?? directory.Id) == directory.Id ? state.With(Ineligibility.DiskFull, isFull) : state);

    private IEnumerable<(TopicIdPartition Partition, PartitionRegistration Registration, bool LacksSpace)> ReplicasIn(LogDirectory directory)
    {
        foreach (var partition in replicas.Partitions)
        {
            if (ReferenceEquals(partition.Log.LogDirectory, directory.State))
                yield return (partition.Id, partition.Registration, partition.LacksDiskSpace);
        }
        if (!directory.State.IsFull)
            yield break;
        foreach (var partition in replicas.AwaitingDiskSpace)
        {
            if (metadata.Image.Topics.FindPartition(partition.Topic, partition.Partition) is { } registration)
                yield return (partition, registration, true);
        }
    }

    private bool CanBeSpared(TopicIdPartition partition, PartitionRegistration registration)
    {
        var checks = _unchanged.GetValueOrDefault(partition) is var known && known.PartitionEpoch == registration.PartitionEpoch ? known.Checks + 1 : 1;
        _unchanged[partition] = (registration.PartitionEpoch, checks);
        return registration.Isr.Contains(localId)
            && registration.Isr.Any(id => id != localId && context.IsAlive(id))
            && (registration.Leader == localId || checks > FollowerGraceChecks);
    }
}
