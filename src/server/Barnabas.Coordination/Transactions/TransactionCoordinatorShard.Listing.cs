using System.Text.RegularExpressions;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Transactions;

/// <summary>The filters of a ListTransactions request. An empty filter matches all transactions.</summary>
/// <param name="States">The states.</param>
/// <param name="HasStateFilter">Whether the request has any state filter, including unknown states.</param>
/// <param name="ProducerIds">The producer ids.</param>
/// <param name="DurationMs">The minimum transaction duration in milliseconds, or a negative value for no minimum.</param>
/// <param name="TransactionalIdPattern">A pattern that the entire transactional id must match, or null.</param>
internal sealed record TransactionFilter(
    IReadOnlySet<TransactionState> States,
    bool HasStateFilter,
    IReadOnlySet<long> ProducerIds,
    long DurationMs,
    Regex? TransactionalIdPattern
)
{
    /// <summary>The filter of a request.</summary>
    /// <exception cref="KafkaException">INVALID_REGULAR_EXPRESSION.</exception>
    public static TransactionFilter Of(ListTransactionsRequest request, List<string> unknownStates)
    {
        var states = new HashSet<TransactionState>();
        foreach (var name in request.StateFilters)
        {
            if (TransactionStates.FromName(name) is { } state)
                states.Add(state);
            else
                unknownStates.Add(name);
        }

        return new TransactionFilter(
            states,
            request.StateFilters.Count > 0,
            request.ProducerIdFilters.ToHashSet(),
            request.DurationFilter,
            Compile(request.TransactionalIdPattern)
        );
    }

    public bool Includes(TransactionMetadata metadata, long nowMs) =>
        (ProducerIds.Count == 0 || ProducerIds.Contains(metadata.ProducerId))
        && (!HasStateFilter || States.Contains(metadata.State))
        && (DurationMs < 0 || nowMs - metadata.StartMs > DurationMs)
        && (TransactionalIdPattern is null || TransactionalIdPattern.IsMatch(metadata.TransactionalId));

    private static Regex? Compile(string? pattern)
    {
        if (string.IsNullOrEmpty(pattern))
            return null;
        try
        {
            return new Regex($@"\A(?:{pattern})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new KafkaException(
                ErrorCode.InvalidRegularExpression,
                $"Transactional ID pattern `{pattern}` is not a valid regular expression: {e.Message}."
            );
        }
    }
}

internal sealed partial class TransactionCoordinatorShard
{
    /// <summary>Lists this shard's transactions that match the filter.</summary>
    public List<ListTransactionsResponse.TransactionStateData> List(TransactionFilter filter)
    {
        var listed = new List<ListTransactionsResponse.TransactionStateData>();
        foreach (var metadata in _transactions.Values)
        {
            if (filter.Includes(metadata, _context.NowMs))
                listed.Add(
                    new()
                    {
                        TransactionalId = metadata.TransactionalId,
                        ProducerId = metadata.ProducerId,
                        TransactionState = metadata.State.ToString(),
                    }
                );
        }

        return listed;
    }

    /// <summary>Describes one transactional id for a DescribeTransactions response.</summary>
    public DescribeTransactionsResponse.TransactionStateData Describe(string transactionalId)
    {
        var described = new DescribeTransactionsResponse.TransactionStateData { TransactionalId = transactionalId };
        if (Find(transactionalId) is not { } metadata)
        {
            described.ErrorCode = ErrorCode.TransactionalIdNotFound;
            return described;
        }

        described.TransactionState = metadata.State.ToString();
        described.TransactionTimeoutMs = metadata.TimeoutMs;
        described.TransactionStartTimeMs = metadata.StartMs;
        described.ProducerId = metadata.ProducerId;
        described.ProducerEpoch = metadata.ProducerEpoch;
        foreach (var topic in metadata.Partitions.GroupBy(static p => p.Topic).OrderBy(static g => g.Key, StringComparer.Ordinal))
            described.Topics.Add(new() { Topic = topic.Key, Partitions = [.. topic.Select(static p => p.Partition).Order()] });
        return described;
    }
}
