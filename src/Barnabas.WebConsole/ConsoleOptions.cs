using Barnabas.Protocol;

namespace Barnabas.WebConsole;

/// <summary>What a console shows, and what may be done there. Immutable.</summary>
public sealed record ConsoleOptions
{
    /// <summary>The folder of the pages. It may come to be while the console runs.</summary>
    public required string Pages { get; init; }

    /// <summary>
    /// Kafka's properties of a client, for the cluster that is shown. Without a user in them each visitor signs in, where the cluster wants one.
    /// </summary>
    public required IReadOnlyDictionary<string, string> Properties { get; init; }

    /// <summary>Kafka Connect's REST API; null without. One of another cluster is not shown.</summary>
    public Uri? Connect { get; init; }

    /// <summary>
    /// How many records the members of a share group have and are not done with, by partition; null where nobody can tell. Kafka's protocol has no question for
    /// it: the node that this console runs beside knows.
    /// </summary>
    public Func<string, IReadOnlyDictionary<TopicPartition, long>>? LockedRecords { get; init; }

    /// <summary>Whether nothing may be changed.</summary>
    public bool IsReadOnly { get; init; }
}
