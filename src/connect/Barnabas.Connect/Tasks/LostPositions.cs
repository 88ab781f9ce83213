using System.Collections.Concurrent;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>A position that a partition's log no longer has, and the offset at which the consumer continues instead.</summary>
internal readonly record struct LostPosition(TopicPartition Partition, long Position, long Next)
{
    public bool IsTruncation => Next < Position;

    public string Reason =>
        IsTruncation
            ? $"The log of {Partition} no longer reaches offset {Position}, as after a restore or an unclean election. "
                + "The destination can have records that the topic has lost."
            : $"Offsets {Position} to {Next - 1} of {Partition} were deleted before the sink read them, or skipped by auto.offset.reset. "
                + "Check the topic's retention.";
}

/// <summary>Passes lost positions from a consumer's threads to its sink task's loop. Thread-safe.</summary>
internal sealed class LostPositions
{
    private readonly ConcurrentQueue<LostPosition> _queue = new();

    /// <summary>Returns the options of a consumer that reports to this queue.</summary>
    public ConsumerOptions Observe(ConsumerOptions options) =>
        options with
        {
            OnPositionLost = (partition, position, next) => _queue.Enqueue(new(partition, position, next)),
        };

    public bool TryTake(out LostPosition lost) => _queue.TryDequeue(out lost);
}
