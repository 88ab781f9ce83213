using Barnabas.Connect.Mirror.Settings;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>One partition of a source task, and its statistics. Each statistic has one writer at a time, and is read by metric callbacks.</summary>
internal sealed class ReplicatedPartition(FlowConfig config, TopicPartition source)
{
    public TopicPartition Source => source;

    public TopicPartition Target { get; } = new(config.RemoteTopic(source.Topic), source.Partition);

    /// <summary>The key of the source offset. The fields are in the order in which Apache Kafka serializes them.</summary>
    public Dictionary<string, object?> SourcePartition { get; } =
        new()
        {
            ["cluster"] = config.Source.Alias,
            ["partition"] = source.Partition,
            ["topic"] = source.Topic,
        };

    /// <summary>The current pass over the source log. Set before the first poll.</summary>
    public LogPass Pass { get; set; } = null!;

    /// <summary>The end offset that the source cluster last listed.</summary>
    public long ListedEnd { get; set; }

    public long Polled { get; set; }

    public long Delivered { get; set; }

    public long DeliveredBytes { get; set; }

    /// <summary>The records that a transform filtered or that <c>errors.tolerance</c> skipped.</summary>
    public long Dropped { get; set; }

    public long Skipped { get; set; }

    /// <summary>The offsets that the source deleted before they were replicated.</summary>
    public long MissedOffsets { get; set; }

    /// <summary>How often the source log was re-created or truncated.</summary>
    public long Resets { get; set; }

    /// <summary>How often the remote log was re-created or truncated.</summary>
    public long TargetResets { get; set; }

    /// <summary>The offsets that other producers took between the task's records in the remote log.</summary>
    public long ForeignOffsets { get; set; }

    /// <summary>The last source offset that a poll returned, or null. Belongs to the task's loop.</summary>
    public SourcePosition? LastPolled { get; set; }

    /// <summary>The sum of <see cref="TargetResets"/> and <see cref="ForeignOffsets"/> that a polled offset is known to include.</summary>
    public long PolledTargetProblems { get; set; }

    public long RecordAgeMs { get; set; }

    public long LatencyMs { get; set; }
}

/// <summary>
/// One read of a source log in increasing offset order. A re-created or truncated log begins a new pass, while the old one's records are in flight.
/// </summary>
internal sealed class LogPass(ReplicatedPartition partition, Uuid topicId, long start)
{
    public ReplicatedPartition Partition => partition;

    /// <summary>The source topic's ID; zero if the cluster has none.</summary>
    public Uuid TopicId => topicId;

    public string? TopicIdText { get; } = topicId == Uuid.Zero ? null : topicId.ToString();

    /// <summary>The offset after the last record that was polled. Belongs to the task's loop.</summary>
    public long PolledEnd { get; set; } = start;

    /// <summary>The offset after the last one that was returned to the worker, including transaction markers. Belongs to the task's loop.</summary>
    public long Position { get; set; } = start;

    /// <summary>Guarded by the journal's lock.</summary>
    public RunRecorder Runs { get; } = new(start);

    /// <summary>Guarded by the journal's lock.</summary>
    public OffsetSyncSampler Syncs { get; } = new(partition.Source);

    /// <summary>The ID of the remote topic that <see cref="Runs"/> refers to, or null if it is not known yet. Guarded by the journal's lock.</summary>
    public Uuid? TargetId { get; set; }

    /// <summary>Whether the journal has listed this pass as changed. Guarded by the journal's lock.</summary>
    public bool IsChanged { get; set; }

    /// <summary>Makes the offset before <see cref="Position"/> the partition's last polled offset, and returns it.</summary>
    public SourcePosition MarkPolled(int leaderEpoch) => partition.LastPolled = new SourcePosition(this, Position - 1, leaderEpoch);
}
