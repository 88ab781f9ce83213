using Barnabas.Protocol;

namespace Barnabas.Client.Admin;

/// <summary>An entry in the result of listing transactions.</summary>
/// <param name="TransactionalId">The id.</param>
/// <param name="ProducerId">The producer id.</param>
/// <param name="State">Kafka's name of its state, such as <c>Ongoing</c>.</param>
public sealed record TransactionListing(string TransactionalId, long ProducerId, string State);

/// <summary>The detailed state of a transactional id.</summary>
/// <param name="CoordinatorId">The node that coordinates it.</param>
/// <param name="State">Kafka's name of its state.</param>
/// <param name="ProducerId">The producer id.</param>
/// <param name="ProducerEpoch">The producer's epoch.</param>
/// <param name="TimeoutMs">The transaction timeout in milliseconds.</param>
/// <param name="StartTimeMs">The transaction's start time in Unix epoch milliseconds, or null if there is no transaction.</param>
/// <param name="Partitions">The partitions of the transaction.</param>
public sealed record TransactionDescription(
    int CoordinatorId,
    string State,
    long ProducerId,
    int ProducerEpoch,
    long TimeoutMs,
    long? StartTimeMs,
    IReadOnlyList<TopicPartition> Partitions
);

/// <summary>A filter for listing transactions. Empty or null criteria match everything.</summary>
/// <param name="States">The states to include.</param>
/// <param name="ProducerIds">The producer ids to include.</param>
/// <param name="DurationMs">Includes only transactions open for longer than this many milliseconds (KIP-994).</param>
/// <param name="TransactionalIdPattern">A regular expression that the transactional id must match (KIP-1152).</param>
public sealed record TransactionFilter(
    IReadOnlyCollection<string> States,
    IReadOnlyCollection<long> ProducerIds,
    long? DurationMs = null,
    string? TransactionalIdPattern = null
)
{
    /// <summary>A filter that matches all transactions.</summary>
    public static TransactionFilter All { get; } = new([], []);
}
