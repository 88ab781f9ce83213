namespace Confluent.Kafka;

/// <summary><c>auto.offset.reset</c>: where to start if there is no committed offset or it is out of range.</summary>
public enum AutoOffsetReset
{
    /// <summary>Starts after the last message.</summary>
    Latest = 0,

    /// <summary>Starts at the first message.</summary>
    Earliest = 1,

    /// <summary>Consume throws instead of resetting.</summary>
    Error = 2,
}

/// <summary><c>isolation.level</c>: which messages of transactions are read.</summary>
public enum IsolationLevel
{
    /// <summary>Returns all messages.</summary>
    ReadUncommitted = 0,

    /// <summary>Returns transactional messages only if they are committed.</summary>
    ReadCommitted = 1,
}

/// <summary><c>partition.assignment.strategy</c>: how a group assigns its partitions.</summary>
public enum PartitionAssignmentStrategy
{
    /// <summary>Assigns contiguous ranges of each topic's partitions.</summary>
    Range = 0,

    /// <summary>Assigns partitions round-robin.</summary>
    RoundRobin = 1,

    /// <summary>Balances partitions with minimal movement. Members keep consuming their retained partitions during a rebalance.</summary>
    CooperativeSticky = 2,
}

/// <summary><c>group.protocol</c>: the rebalance protocol.</summary>
public enum GroupProtocol
{
    /// <summary>The classic protocol, with client-side assignment.</summary>
    Classic = 0,

    /// <summary>The KIP-848 protocol, with server-side assignment.</summary>
    Consumer = 1,
}
