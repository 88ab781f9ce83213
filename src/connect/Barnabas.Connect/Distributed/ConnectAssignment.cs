namespace Barnabas.Connect.Distributed;

/// <summary>The assignment that the leader sends to a worker in a rebalance (Java's ExtendedAssignment). Immutable.</summary>
internal sealed record ConnectAssignment
{
    /// <summary>The leader or a member joined with an outdated configuration. All members must read the config topic and rejoin.</summary>
    public const short ConfigMismatch = 1;

    /// <summary>The error code of a failed assignment, or 0.</summary>
    public short Error { get; init; }

    /// <summary>The leader's member id.</summary>
    public required string Leader { get; init; }

    /// <summary>The URL of the leader's REST API.</summary>
    public required string LeaderUrl { get; init; }

    /// <summary>The config topic offset that the assignment is based on (the offset after the last record read).</summary>
    public required long ConfigOffset { get; init; }

    /// <summary>
    /// The assigned connectors and tasks. In the leader's message, this holds only the newly assigned ones. In a worker's join metadata, it holds all that the
    /// worker has.
    /// </summary>
    public ConnectorsAndTasks Assigned { get; init; } = ConnectorsAndTasks.Empty;

    /// <summary>The work that the worker must stop before it rejoins.</summary>
    public ConnectorsAndTasks Revoked { get; init; } = ConnectorsAndTasks.Empty;

    /// <summary>The delay in milliseconds until the worker must rejoin, or 0 if no rebalance is scheduled.</summary>
    public int DelayMs { get; init; }

    /// <summary>Whether nothing was assigned because of <see cref="Error"/>.</summary>
    public bool IsFailed => Error != 0;
}

/// <summary>The metadata that a worker sends when it joins the group.</summary>
/// <param name="Url">The URL of the worker's REST API.</param>
/// <param name="ConfigOffset">The offset after the last config record that the worker has read.</param>
/// <param name="Assignment">The worker's current assignment, or null if it has none yet.</param>
internal sealed record WorkerState(string Url, long ConfigOffset, ConnectAssignment? Assignment)
{
    public ConnectorsAndTasks AssignedWork => Assignment?.Assigned ?? ConnectorsAndTasks.Empty;
}
