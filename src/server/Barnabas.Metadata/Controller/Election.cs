namespace Barnabas.Metadata.Controller;

/// <summary>The type of leader election.</summary>
internal enum Election
{
    /// <summary>Elect the preferred replica if possible; otherwise keep the current leader or elect any ISR member.</summary>
    Preferred,

    /// <summary>Keep the current leader if possible; otherwise elect any ISR member.</summary>
    Online,

    /// <summary>Like <see cref="Online"/>, but falls back to the most complete log, which may lose data. Waits until all replicas have reported.</summary>
    Unclean,

    /// <summary>Like <see cref="Unclean"/>, after its wait has elapsed.</summary>
    UncleanAfterWait,

    /// <summary>Like <see cref="Unclean"/>, but elects a replica that is reported as lost if there is no other one.</summary>
    PeriodicUnclean,

    /// <summary>An operator's election. Like <see cref="PeriodicUnclean"/>, but does not wait, and abandons the missing directory of an only replica.</summary>
    RequestedUnclean,
}

/// <summary>The result of an election for an offline partition.</summary>
/// <param name="Leader">The replica to elect, or null if the partition stays offline.</param>
/// <param name="AwaitsReports">Whether an unclean election is possible, but waits for more replicas to report their logs.</param>
internal readonly record struct ElectionResult(ReplicaFacts? Leader, bool AwaitsReports = false);
