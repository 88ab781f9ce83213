namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>The invariants of a <see cref="ConnectTrial"/>. The message of a failed seed starts with one of these names.</summary>
internal enum Invariant
{
    /// <summary>Every record before a committed offset is in Kafka (sources) or was flushed (sinks).</summary>
    NothingIsLost,

    /// <summary>With exactly-once support, a record is committed again only after its offset was altered or reset, and never if it was aborted.</summary>
    ExactlyOnceNeverDuplicates,

    /// <summary>After the faults end, exactly the instances run that each connector's target state and latest configuration require.</summary>
    EveryTaskRunsOnce,

    /// <summary>After the faults end, every worker reports the actual state and location of each connector and task.</summary>
    StatusIsTrue,

    /// <summary>After the faults end, the committed offsets reach the end of the input.</summary>
    OffsetsCatchUp,

    /// <summary>Tasks of two configurations, or two instances of a task, run together only if one is abandoned or its worker was paused or isolated.</summary>
    TasksNeverOverlap,

    /// <summary>An abandoned task writes and commits nothing, and no earlier task overwrites an acknowledged offset change.</summary>
    StoppedTaskCommitsNothing,

    /// <summary>Every REST call returns in bounded time.</summary>
    RestCallsReturn,

    /// <summary>If no worker or broker fails, a REST call returns promptly unless its own connector is blocked.</summary>
    BlockedConnectorDelaysNoOther,

    /// <summary>A working worker is healthy, and one that is cut off from the brokers is not.</summary>
    HealthIsTrue,

    /// <summary>Plugin callbacks follow the documented order and never overlap.</summary>
    PluginLifecycle,
}
