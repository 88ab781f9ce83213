using System.Globalization;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Persists the facts about replicas of offline partitions that the metadata no longer shows after another restart: <see cref="ReplicaState.WasEligible"/>, and
/// <see cref="ReplicaState.IsOriginal"/> for an empty last known leader. An entry is valid only while the leader epoch and the log end offset are unchanged.
/// Without the file, such a partition waits for its missing replica or an unclean election. Only <see cref="ReplicaLogComparison"/> writes it.
/// </summary>
internal sealed class EligibleReplicaCheckpoint
{
    public const string FileName = "eligible-replica-checkpoint";

    private readonly IDisk _disk;
    private readonly string _path;
    private readonly ILogger _logger;
    private readonly HashSet<string> _loaded = [];
    private HashSet<string> _stored;

    public EligibleReplicaCheckpoint(IDisk disk, string directory, ILogger logger)
    {
        (_disk, _path, _logger) = (disk, Path.Combine(directory, FileName), logger);
        try
        {
            _loaded = [.. CheckpointFile.Read(disk, _path)];
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            ReplicaDirectoriesLogMessages.EligibleReplicaCheckpointFailed(logger, _path, e.Message);
        }
        _stored = _loaded;
    }

    /// <summary>Whether the replica was eligible before this broker started, and the partition has had no leader since.</summary>
    public bool WasEligible(TopicIdPartition id, PartitionRegistration registration, long logEndOffset) =>
        !registration.HasLeader && _loaded.Contains(EntryOf(id, registration, logEndOffset));

    /// <summary>Whether the last known leader's own log was empty before this broker started, and the partition has had no leader since.</summary>
    public bool HasOriginalEmptyLog(TopicIdPartition id, PartitionRegistration registration) =>
        !registration.HasLeader && _loaded.Contains(OriginalEntryOf(id, registration));

    /// <summary>Replaces the entries with those of the given partitions.</summary>
    public void Store(IEnumerable<OfflinePartition> partitions)
    {
        var entries = partitions.SelectMany(EntriesOf).ToHashSet();
        if (entries.SetEquals(_stored))
            return;
        _stored = entries;
        try
        {
            if (entries.Count > 0)
                CheckpointFile.Write(_disk, _path, entries);
            else
                _disk.DeleteFile(_path);
        }
        catch (IOException e)
        {
            ReplicaDirectoriesLogMessages.EligibleReplicaCheckpointFailed(_logger, _path, e.Message);
        }
    }

    private static IEnumerable<string> EntriesOf(OfflinePartition partition)
    {
        var logEndOffset = partition.Ends[partition.LocalId].Offset;
        if (partition.Local.WasEligible)
            yield return EntryOf(partition.Id, partition.Registration, logEndOffset);
        if (partition.Local.IsOriginal && logEndOffset == 0 && partition.Registration.UnverifiedLeader == partition.LocalId)
            yield return OriginalEntryOf(partition.Id, partition.Registration);
    }

    private static string OriginalEntryOf(TopicIdPartition id, PartitionRegistration registration) => $"{EntryOf(id, registration, 0)} original";

    private static string EntryOf(TopicIdPartition id, PartitionRegistration registration, long logEndOffset) =>
        string.Create(CultureInfo.InvariantCulture, $"{id.TopicId} {id.Partition} {registration.LeaderEpoch} {logEndOffset}");
}
