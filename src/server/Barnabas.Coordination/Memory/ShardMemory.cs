using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Memory;

/// <summary>
/// The size of a shard's state. Other shards see it only once it is published, so a change that is applied and then rejected does not affect them. Accessed
/// only on the shard's thread.
/// </summary>
internal sealed partial class ShardMemory(CoordinatorBudget budget, TopicPartition topicPartition, ILogger logger) : MemoryAccount
{
    private long _publishedBytes;

    /// <summary>Whether the state, including its unpublished changes, may grow by <paramref name="bytes"/>.</summary>
    public bool HasRoom(long bytes, GrowthKind kind) => budget.HasRoom(Bytes - _publishedBytes + bytes, kind);

    /// <exception cref="KafkaException">POLICY_VIOLATION, which clients report to the application: there is no room.</exception>
    public void Require(long bytes, GrowthKind kind)
    {
        if (HasRoom(bytes, kind))
            return;
        ReportRejection();
        throw new KafkaException(
            ErrorCode.PolicyViolation,
            $"The coordinator's state has reached its memory limit. Delete unused groups, or raise {StateBudget.Key} or the broker's memory limit."
        );
    }

    public void ReportRejection()
    {
        budget.CountRejection();
        LogRejection(logger, topicPartition, budget.Node.UsedBytes, budget.Node.LimitBytes, budget.UsedBytes);
    }

    public void Publish()
    {
        if (Bytes == _publishedBytes)
            return;
        budget.Add(Bytes - _publishedBytes);
        _publishedBytes = Bytes;
    }

    /// <summary>Returns the memory of an unloaded shard to the budget.</summary>
    public void Release()
    {
        budget.Add(-_publishedBytes);
        _publishedBytes = 0;
    }

    [LoggerMessage(
        3653,
        LogLevel.Warning,
        "Rejected a request that adds state to {TopicPartition} with POLICY_VIOLATION: groups, offsets and transactions use {UsedBytes} of {LimitBytes} bytes "
            + "of memory, {CoordinatorBytes} of them in this coordinator. Delete unused groups, or raise "
            + StateBudget.Key
            + " or the memory limit (docs/operate.md#group-state)."
    )]
    private static partial void LogRejection(ILogger logger, TopicPartition topicPartition, long usedBytes, long limitBytes, long coordinatorBytes);
}
