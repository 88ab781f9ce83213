using Barnabas.Client.Admin;
using Barnabas.Client.Consumer.Membership;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer;

/// <summary>Extension methods for collections of consumed records.</summary>
public static class ConsumeResults
{
    /// <summary>
    /// Returns the offset after the last record of each partition. Pass the result to <c>CommitAsync</c> or <c>SendOffsetsToTransactionAsync</c> to commit all
    /// of the records.
    /// </summary>
    public static IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> NextOffsets<TKey, TValue>(this IEnumerable<ConsumeResult<TKey, TValue>> records)
    {
        ArgumentNullException.ThrowIfNull(records);
        var next = new RecordOffsets();
        foreach (var record in records)
        {
            if (!next.TryGetValue(record.TopicPartition, out var known) || known.Offset <= record.Offset)
                (next[record.TopicPartition], next.TopicIds[record.TopicPartition]) = (new(record.Offset + 1, record.LeaderEpoch), record.TopicId);
        }

        return next;
    }
}
