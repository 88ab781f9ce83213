using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Stores;

/// <summary>A record of the config topic. A null configuration or state is a tombstone.</summary>
internal closed record ConfigRecord
{
    public sealed record Connector(string Name, IReadOnlyDictionary<string, string>? Configs, TaskLink Link) : ConfigRecord;

    public sealed record Target(string Name, TargetState? State) : ConfigRecord;

    public sealed record TaskConfig(ConnectorTaskId Id, IReadOnlyDictionary<string, string>? Configs) : ConfigRecord;

    public sealed record Commit(string Name, int Count) : ConfigRecord;

    public sealed record TaskCount(string Name, int Count) : ConfigRecord;

    public sealed record Session(SessionKey Key) : ConfigRecord;

    public sealed record Restart(RestartRequest Request) : ConfigRecord;

    public sealed record LoggerLevel(string Logger, string Level) : ConfigRecord;
}

/// <summary>
/// How a connector record relates to the tasks that were committed before it. After compaction, nothing else distinguishes an updated connector
/// from one that was deleted and re-created (KAFKA-17719). Apache Kafka's workers ignore the field.
/// </summary>
internal enum TaskLink
{
    /// <summary>The record has no such field: no tasks precede it, or Apache Kafka or an earlier release wrote it.</summary>
    Unknown,

    /// <summary>The tasks belong to a deleted connector of the same name.</summary>
    None,

    /// <summary>The tasks belong to this connector, and must be generated again.</summary>
    Outdated,

    /// <summary>The tasks were generated from this configuration.</summary>
    Current,
}
