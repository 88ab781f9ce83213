using Barnabas.Fms.Machinery;

namespace Barnabas.Fms.Relaying;

/// <summary>Options for a relay between two topics.</summary>
public sealed record RelayOptions
{
    /// <summary>The cluster.</summary>
    public required FmsConnection Connection { get; init; }

    /// <summary>The topic to read.</summary>
    public required string InputTopic { get; init; }

    /// <summary>The topic to write.</summary>
    public required string OutputTopic { get; init; }

    /// <summary>The consumer group that tracks progress.</summary>
    public required string GroupId { get; init; }

    /// <summary>The interval between offset commits.</summary>
    public TimeSpan CommitInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The producer's linger time.</summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromMilliseconds(2);
}
