using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>A delivered record that awaits its final acknowledgement.</summary>
/// <param name="session">The session that fetched the record and must carry its acknowledgement.</param>
/// <param name="partition">The source partition.</param>
/// <param name="result">The record.</param>
internal sealed class ShareDelivery<TKey, TValue>(ShareSession session, SharedPartition partition, ShareConsumeResult<TKey, TValue> result)
{
    public ShareSession Session => session;

    public SharedPartition Partition => partition;

    public ShareConsumeResult<TKey, TValue> Result => result;

    public (TopicPartition Partition, long Offset) Key => (partition.Partition, result.Record.Offset);

    /// <summary>The caller's acknowledgement, or null if not acknowledged yet. Can be changed until it is sent.</summary>
    public AcknowledgeType? Type { get; set; }
}
