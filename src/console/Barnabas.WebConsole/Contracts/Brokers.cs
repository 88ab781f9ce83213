namespace Barnabas.WebConsole.Contracts;

/// <summary>A broker with its log directories.</summary>
/// <param name="Node">The broker's summary.</param>
/// <param name="Directories">Its log directories, or null if the broker is down or the user may not describe them.</param>
public sealed record BrokerDetail(NodeNow Node, IReadOnlyList<LogDirectoryRow>? Directories);

/// <summary>A log directory.</summary>
/// <param name="Path">The path on the broker.</param>
/// <param name="Error">The reason why it is offline, or null.</param>
/// <param name="IsCordoned">Whether it accepts no new replicas.</param>
/// <param name="Replicas">The number of replicas in it.</param>
/// <param name="Bytes">The size of those replicas.</param>
/// <param name="FreeBytes">The free space on its volume, or null if not reported.</param>
/// <param name="TotalBytes">The size of its volume, or null if not reported.</param>
/// <param name="Largest">Its largest replicas, of the topics that the user may describe.</param>
public sealed record LogDirectoryRow(
    string Path,
    string? Error,
    bool IsCordoned,
    int Replicas,
    long Bytes,
    long? FreeBytes,
    long? TotalBytes,
    IReadOnlyList<ReplicaRow> Largest
);

/// <summary>A replica in a log directory.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Bytes">Its size.</param>
public sealed record ReplicaRow(string Topic, int Partition, long Bytes);

/// <summary>A broker configuration entry.</summary>
/// <param name="Name">The key.</param>
/// <param name="Value">The value, or null if it is sensitive or unset.</param>
/// <param name="Source">The origin of the value.</param>
/// <param name="IsSensitive">Whether the value is a secret.</param>
/// <param name="Documentation">The description from the broker, or null if not reported.</param>
public sealed record BrokerConfigRow(string Name, string? Value, BrokerConfigSource Source, bool IsSensitive, string? Documentation);

/// <summary>The origins of a broker setting, in order of precedence.</summary>
public enum BrokerConfigSource
{
    /// <summary>A dynamic setting of this broker.</summary>
    Broker,

    /// <summary>A dynamic cluster-wide default.</summary>
    Cluster,

    /// <summary>The broker's file or command line.</summary>
    Static,

    /// <summary>The built-in default.</summary>
    Default,
}
