namespace Confluent.Kafka;

/// <summary>The source of a message's timestamp.</summary>
public enum TimestampType
{
    /// <summary>No timestamp is available.</summary>
    NotAvailable = 0,

    /// <summary>Set by the producer.</summary>
    CreateTime = 1,

    /// <summary>Set by the broker.</summary>
    LogAppendTime = 2,
}

/// <summary>Whether a message was written.</summary>
public enum PersistenceStatus
{
    /// <summary>The message was not persisted.</summary>
    NotPersisted = 0,

    /// <summary>The message may have been persisted.</summary>
    PossiblyPersisted = 1,

    /// <summary>The message was persisted.</summary>
    Persisted = 2,
}

/// <summary>Which part of a message is serialized.</summary>
public enum MessageComponentType
{
    /// <summary>The key.</summary>
    Key = 1,

    /// <summary>The value.</summary>
    Value = 2,
}

/// <summary>The severity of a log message.</summary>
public enum SyslogLevel
{
    /// <summary>The system is unusable.</summary>
    Emergency = 0,

    /// <summary>Immediate action is required.</summary>
    Alert = 1,

    /// <summary>Critical.</summary>
    Critical = 2,

    /// <summary>An error.</summary>
    Error = 3,

    /// <summary>A warning.</summary>
    Warning = 4,

    /// <summary>A normal but significant event.</summary>
    Notice = 5,

    /// <summary>An informational message.</summary>
    Info = 6,

    /// <summary>A debug message.</summary>
    Debug = 7,
}

/// <summary>A numbering scheme for log levels.</summary>
public enum LogLevelType
{
    /// <summary>The values of <see cref="SyslogLevel"/>.</summary>
    SysLogLevel = 1,

    /// <summary>The levels of Microsoft.Extensions.Logging.</summary>
    MicrosoftExtensionsLogging = 2,

    /// <summary>The values of System.Diagnostics.TraceLevel.</summary>
    SystemDiagnostics = 3,
}

/// <summary>The state of a consumer group.</summary>
public enum ConsumerGroupState
{
    /// <summary>Unknown.</summary>
    Unknown = 0,

    /// <summary>The group is waiting for members to join.</summary>
    PreparingRebalance = 1,

    /// <summary>The group is waiting for the partition assignment.</summary>
    CompletingRebalance = 2,

    /// <summary>All members have their assignments.</summary>
    Stable = 3,

    /// <summary>The group does not exist.</summary>
    Dead = 4,

    /// <summary>The group has committed offsets but no members.</summary>
    Empty = 5,
}

/// <summary>The rebalance protocol of a group.</summary>
public enum ConsumerGroupType
{
    /// <summary>Unknown.</summary>
    Unknown = 0,

    /// <summary>The consumer protocol (KIP-848).</summary>
    Consumer = 1,

    /// <summary>The classic protocol.</summary>
    Classic = 2,
}

/// <summary>The type of a leader election.</summary>
public enum ElectionType
{
    /// <summary>Elects the preferred (first) replica.</summary>
    Preferred = 0,

    /// <summary>Elects any live replica, even if that loses data.</summary>
    Unclean = 1,
}
