using Barnabas.Client.Admin;

namespace Barnabas.Operations.Health;

/// <summary>Reports the share groups whose dead letter queue is stalled or unusable. Performs no I/O.</summary>
internal static class DeadLetterQueueChecks
{
    public static IEnumerable<Finding> Run(IEnumerable<DeadLetterStall> stalls) =>
        from stall in stalls
            .OrderBy(stall => stall.GroupId, StringComparer.Ordinal)
            .ThenBy(stall => stall.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(stall => stall.Partition.Partition)
        group stall by (stall.GroupId, stall.Reason) into same
        let waiting = same.Where(stall => stall.Partition.Partition >= 0).ToList()
        select waiting.Count > 0 ? Describe(same.Key.GroupId, same.Key.Reason, waiting) : Unusable(same.Key.GroupId, same.Key.Reason);

    public static Finding Incomplete(string reason) =>
        Finding.Unknown(
            Severity.Warning,
            "dead-letter-queues-unchecked",
            $"The dead letter queues of share groups were not checked: {reason}",
            "Run the command again."
        );

    private static Finding Unusable(string groupId, string reason) =>
        new(
            Severity.Warning,
            "dead-letter-queue-unusable",
            $"The dead letter queue of share group {Printable(groupId)} is unusable, so its failed records wait and eventually stall the group.",
            $"{Printable(reason)}. Waiting dead letters are then written when the group next fetches."
        );

    private static Finding Describe(string groupId, string reason, List<DeadLetterStall> stalls) =>
        new(
            Severity.Warning,
            "dead-letter-queue-stalled",
            $"Share group {Printable(groupId)} cannot write the dead letters of {Summaries.Of(stalls.Select(stall => stall.Partition))}, and stops receiving "
                + $"records at share.partition.max.record.locks. Waiting records: {stalls.Sum(stall => stall.WaitingRecords):N0}.",
            $"{Printable(reason)}. The brokers retry automatically. To discard the waiting dead letters, delete the group's errors.deadletterqueue.topic.name."
        )
        {
            Partitions = stalls.ConvertAll(stall => stall.Partition),
        };

    private static string Printable(string text) => string.Concat(text.Select(static letter => char.IsControl(letter) ? ' ' : letter));
}
