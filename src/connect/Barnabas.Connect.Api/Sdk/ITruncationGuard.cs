using System.Diagnostics.CodeAnalysis;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Sdk;

/// <summary>The truncations that a sink receives. The worker counts the others as skipped.</summary>
[Experimental(Experiments.ConnectorHooks)]
public enum TruncationHandling
{
    /// <summary>Only whole truncate events, which the sink stores like any other record. This is the default.</summary>
    Store,

    /// <summary>None, because the sink needs a key.</summary>
    Skip,

    /// <summary>Events and markers, because the sink applies deletes. The status reports each truncation that is not applied.</summary>
    Apply,
}

/// <summary>The worker's services for a sink that receives truncations.</summary>
[Experimental(Experiments.ConnectorHooks)]
public interface ITruncationGuard
{
    /// <summary>Sets the handling of each topic, by its name after the transforms. Call it when the task starts.</summary>
    void Configure(Func<string, TruncationHandling> handlingOf);

    /// <summary>Returns whether a truncation deletes only older rows of its own source table. If not, the guard calls <see cref="Refuse"/>.</summary>
    /// <param name="record">The truncation.</param>
    /// <param name="hasSameDestination">Whether a copy of the record from another topic has the same destination.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    /// <exception cref="RetriableException">Kafka or the destination is unavailable.</exception>
    Task<bool> MayApplyAsync(SinkRecord record, Func<SinkRecord, bool> hasSameDestination, CancellationToken cancellationToken);

    /// <summary>Counts a truncation as skipped, and reports in the status that the destination differs from its source. The report survives restarts.</summary>
    /// <param name="record">The truncation, or another event that has removed rows without delete events.</param>
    /// <param name="obstacle">A clause that explains why it is not applied.</param>
    void Refuse(SinkRecord record, string obstacle);

    /// <summary>Returns a clause that explains why older records of a record's destination can follow it, or null if they are ordered.</summary>
    /// <exception cref="RetriableException">Kafka is unavailable.</exception>
    Task<string?> FindOrderObstacleAsync(SinkRecord record, Func<SinkRecord, bool> hasSameDestination, CancellationToken cancellationToken);
}

/// <summary>The tables, collections or indexes to which a sink connector writes.</summary>
/// <param name="NameOf">Returns a name that is equal for two topics that can have the same target, or null if it depends on the records.</param>
/// <param name="IdentifyAsync">
/// Connects, and returns a text that distinguishes a topic's target from others of that name; null if there is no such text. Throws
/// <see cref="RetriableException"/> during an outage.
/// </param>
[Experimental(Experiments.ConnectorHooks)]
public sealed record SinkTargets(Func<string, string?> NameOf, Func<string, CancellationToken, Task<string?>> IdentifyAsync);
