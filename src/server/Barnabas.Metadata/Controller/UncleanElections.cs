using Barnabas.Metadata.Image;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Metadata.Controller;

/// <summary>Logs and counts the elections of leaders from outside the ISR and ELR. Runs on the controller thread; any thread may read the count.</summary>
internal sealed partial class UncleanElections(ILogger logger)
{
    private long _count;

    internal long Count => Interlocked.Read(ref _count);

    /// <summary>Finds the unclean elections in a batch that the controller has written.</summary>
    /// <param name="before">The topics before the batch.</param>
    /// <param name="records">The batch.</param>
    internal void Observe(TopicsImage before, IReadOnlyList<VersionedRecord> records)
    {
        foreach (var (record, _) in records)
        {
            if (record is not PartitionChangeRecord { Leader: >= 0 } change || before.Find(change.TopicId) is not { } topic)
                continue;
            // The only replica of a partition cannot make another replica truncate its log.
            if (topic.Partition(change.PartitionId) is not { Replicas.Length: > 1 } partition)
                continue;
            if (partition.Isr.Contains(change.Leader) || partition.Elr.Contains(change.Leader))
                continue;
            // The ISR expansion that completes a reassignment may cleanly elect the replica that it adds.
            var completesReassignment = change.Replicas is not null && partition.RemovingReplicas.Contains(partition.Leader);
            if (completesReassignment && change.LeaderRecoveryState != (sbyte)LeaderRecoveryState.Recovering)
                continue;
            Interlocked.Increment(ref _count);
            Elected(logger, topic.Name, change.PartitionId, change.Leader, string.Join(',', partition.Isr), string.Join(',', partition.Elr));
        }
    }

    [LoggerMessage(
        3450,
        LogLevel.Warning,
        "Unclean leader election for {Topic}-{Partition}: elected broker {Leader}, which was not in the ISR [{Isr}] or the ELR [{Elr}]. "
            + "Records that this replica lacks are lost."
    )]
    private static partial void Elected(ILogger logger, string topic, int partition, int leader, string isr, string elr);
}
