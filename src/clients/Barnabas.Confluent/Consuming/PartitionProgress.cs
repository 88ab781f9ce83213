#nullable enable
using Barnabas.Client.Admin;
using TopicId = Barnabas.Protocol.Uuid;

namespace Confluent.Kafka;

/// <summary>An offset to commit and the ID of its topic. The ID is zero if it is unknown.</summary>
internal readonly record struct PendingCommit(OffsetAndMetadata Next, TopicId TopicId);

/// <summary>A partition's position, stored offset and committed offset. Guarded by the lock of <see cref="AssignmentProgress"/>.</summary>
internal sealed class PartitionProgress
{
    /// <summary>The offset after the last returned message.</summary>
    public Offset Position { get; set; } = Offset.Unset;

    public int Epoch { get; set; } = -1;

    /// <summary>The ID of the topic that was last read; zero before the first message, or if the cluster has no topic IDs.</summary>
    public TopicId TopicId { get; set; }

    /// <summary>The offset stored for the next commit.</summary>
    public Offset Stored { get; set; } = Offset.Unset;

    public int StoredEpoch { get; set; } = -1;

    public TopicId StoredTopicId { get; set; }

    public Offset Committed { get; set; } = Offset.Unset;

    /// <summary>The offset of the last reported partition EOF.</summary>
    public Offset End { get; set; } = Offset.Unset;

    /// <summary>The group's committed offset, as fetched for the statistics; null until it is requested.</summary>
    public Offset? FetchedCommit { get; set; }

    /// <summary>The number of messages returned since the partition was assigned.</summary>
    public long Messages { get; set; }

    /// <summary>Whether the group assigned the partition but the application chose not to consume it.</summary>
    public bool IsWithheld { get; set; }
}

/// <summary>Tracks the progress of all assigned partitions. Thread-safe.</summary>
internal sealed class AssignmentProgress(bool storesItself)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BarnabasPartition, PartitionProgress> _partitions = [];
    private BarnabasPartition _last;
    private PartitionProgress? _lastProgress;

    /// <summary>The number of messages returned, and the size of their keys and values. Read it inside <see cref="Read"/>.</summary>
    public (long Messages, long Bytes) Totals { get; private set; }

    /// <summary>Returns the partitions that the application consumes.</summary>
    public List<TopicPartition> Assignment() => Read(all => all.Where(entry => !entry.Value.IsWithheld).Select(entry => entry.Key.ToConfluent()).ToList());

    /// <summary>Returns all assigned partitions, including withheld ones.</summary>
    public List<BarnabasPartition> Partitions() => Read(all => all.Keys.ToList());

    public T Read<T>(Func<IReadOnlyDictionary<BarnabasPartition, PartitionProgress>, T> read)
    {
        lock (_gate)
            return read(_partitions);
    }

    /// <summary>Reads a partition's progress. The callback receives null if the partition is not assigned.</summary>
    public T Of<T>(BarnabasPartition partition, Func<PartitionProgress?, T> read)
    {
        lock (_gate)
            return read(_partitions.GetValueOrDefault(partition));
    }

    /// <summary>Updates a partition's progress. Returns false if it is not assigned.</summary>
    public bool Change(BarnabasPartition partition, Action<PartitionProgress> change)
    {
        lock (_gate)
        {
            if (!_partitions.TryGetValue(partition, out var progress))
                return false;
            change(progress);
            return true;
        }
    }

    public void Add(IEnumerable<BarnabasPartition> partitions)
    {
        lock (_gate)
        {
            foreach (var partition in partitions)
                _partitions[partition] = new PartitionProgress();
            _lastProgress = null;
        }
    }

    public void Remove(IEnumerable<BarnabasPartition> partitions)
    {
        lock (_gate)
        {
            foreach (var partition in partitions)
                _partitions.Remove(partition);
            _lastProgress = null;
        }
    }

    /// <summary>Records which topic a partition is read from. The offsets of an earlier topic with the same name are discarded.</summary>
    public void SetTopicId(BarnabasPartition partition, TopicId topicId) => Change(partition, progress =>
        {
            if (topicId == TopicId.Zero)
                return;
            if (progress.TopicId != TopicId.Zero && progress.TopicId != topicId)
            {
                progress.Position = progress.Stored = progress.Committed = progress.End = Offset.Unset;
                progress.FetchedCommit = null;
            }
            progress.TopicId = topicId;
        });

    /// <summary>Records that a message is being returned. Returns false if its partition is no longer consumed.</summary>
    public bool Returned(BarnabasPartition partition, long offset, int epoch, int sizeInBytes, out TopicId topicId)
    {
        topicId = TopicId.Zero;
        lock (_gate)
        {
            // Consecutive messages usually come from the same partition.
            if (_lastProgress is null || partition != _last)
            {
                _last = partition;
                _lastProgress = _partitions.GetValueOrDefault(partition);
            }
            if (_lastProgress is not { IsWithheld: false } progress)
                return false;
            // The position was reset, for example because the topic was re-created. The old commit must not suppress new ones.
            if (offset < progress.Position)
                progress.Committed = Offset.Unset;
            topicId = progress.TopicId;
            progress.Messages++;
            Totals = (Totals.Messages + 1, Totals.Bytes + sizeInBytes);
            Advance(progress, offset + 1, epoch);
            return true;
        }
    }

    /// <summary>Moves the position past transaction markers and aborted records, after all earlier messages have been returned.</summary>
    public void SkipTo(BarnabasPartition partition, long next, int epoch) => Change(partition, progress =>
        {
            if (!progress.IsWithheld && next > progress.Position)
                Advance(progress, next, epoch);
        });

    /// <summary>Returns the stored but uncommitted offsets of the given partitions, or of all partitions.</summary>
    public Dictionary<BarnabasPartition, PendingCommit> Uncommitted(IReadOnlyCollection<BarnabasPartition>? partitions = null) =>
        Read(all =>
            all.Where(entry => entry.Value.Stored >= 0 && entry.Value.Stored > entry.Value.Committed && partitions?.Contains(entry.Key) != false)
                .ToDictionary(entry => entry.Key, entry => new PendingCommit(new(entry.Value.Stored, entry.Value.StoredEpoch), entry.Value.StoredTopicId))
        );

    /// <summary>Records the result of a commit. The stored offsets of deleted topics are discarded, so that they are not committed again.</summary>
    public void Committed(IReadOnlyDictionary<BarnabasPartition, PendingCommit> offsets, IReadOnlySet<BarnabasPartition> deleted)
    {
        lock (_gate)
        {
            foreach (var (partition, offset) in offsets)
            {
                if (!_partitions.TryGetValue(partition, out var progress))
                    continue;
                if (deleted.Contains(partition))
                {
                    if (progress.StoredTopicId == offset.TopicId)
                        progress.Stored = Offset.Unset;
                }
                else if (offset.TopicId == progress.TopicId || offset.TopicId == TopicId.Zero || progress.TopicId == TopicId.Zero)
                {
                    progress.Committed = offset.Next.Offset;
                }
            }
        }
    }

    private void Advance(PartitionProgress progress, long next, int epoch)
    {
        (progress.Position, progress.Epoch) = (next, epoch);
        if (storesItself)
            (progress.Stored, progress.StoredEpoch, progress.StoredTopicId) = (next, epoch, progress.TopicId);
    }
}

/// <summary>Converts partitions between Confluent.Kafka and Barnabas types.</summary>
internal static class PartitionConversions
{
    public static TopicPartition ToConfluent(this BarnabasPartition partition) => new(partition.Topic, partition.Partition);

    public static BarnabasPartition ToBarnabas(this TopicPartition partition) => new(partition.Topic, partition.Partition);

    /// <summary>The offsets to commit, without special offsets. The last entry for a partition wins, as it does on a broker.</summary>
    public static Dictionary<BarnabasPartition, OffsetAndMetadata> ToCommit(this IEnumerable<TopicPartitionOffset> offsets)
    {
        var commit = new Dictionary<BarnabasPartition, OffsetAndMetadata>();
        foreach (var offset in offsets.Where(offset => offset.Offset >= 0))
            commit[offset.TopicPartition.ToBarnabas()] = new OffsetAndMetadata(offset.Offset, offset.LeaderEpoch ?? -1);
        return commit;
    }
}
