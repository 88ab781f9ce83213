using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Client.Admin;

/// <summary>Copies the collections passed to an admin call. Requests are built later, when the caller may already have reused them.</summary>
internal static class Arguments
{
    [return: NotNullIfNotNull(nameof(items))]
    public static IReadOnlyList<T>? Copy<T>(IReadOnlyCollection<T>? items) => items is null ? null : [.. items];

    public static IReadOnlyDictionary<TKey, TValue> Copy<TKey, TValue>(IReadOnlyDictionary<TKey, TValue> entries)
        where TKey : notnull => entries.ToDictionary();

    public static IReadOnlyDictionary<TKey, TValue> Copy<TKey, TValue>(IReadOnlyDictionary<TKey, TValue> entries, Func<TValue, TValue?> copyValue)
        where TKey : notnull => entries.ToDictionary(entry => entry.Key, entry => copyValue(entry.Value)!);

    public static NewTopic Copy(NewTopic topic) =>
        topic with
        {
            Configs = Copy(topic.Configs),
            Assignments = topic.Assignments is { } assignments ? Copy(assignments, Copy) : null,
        };

    public static NewPartitions Copy(NewPartitions partitions) =>
        partitions with
        {
            NewAssignments = partitions.NewAssignments?.Select(replicas => Copy(replicas)).ToList(),
        };

    public static TransactionFilter Copy(TransactionFilter filter) => filter with { States = Copy(filter.States), ProducerIds = Copy(filter.ProducerIds) };
}
