using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Mqtt.Source;

/// <summary>
/// An MQTT session that a task opens. The topic filters of a persistent session are stored as a source offset, because MQTT cannot list a session's
/// subscriptions. A filter stays in the same session when the number of tasks changes, because MQTT cannot move queued messages between sessions.
/// </summary>
/// <param name="ClientId">The session's client ID.</param>
/// <param name="Filters">The filters to subscribe to.</param>
/// <param name="StoredFilters">The filters in the session's offset.</param>
internal sealed record MqttSession(string ClientId, IReadOnlyList<string> Filters, IReadOnlyList<string> StoredFilters)
{
    private const string SessionField = "session";
    private const string FiltersField = "filters";
    private const int LookupPageSize = 64;

    /// <summary>The filters that the session has subscribed to. They survive an offset reset, and are used only to unsubscribe.</summary>
    public IReadOnlyList<string> Subscriptions { get; init; } = [];

    /// <summary>The <see cref="Subscriptions"/> that the connector no longer has. A filter that moved to another session stays, to avoid a gap.</summary>
    public IReadOnlyList<string> RemovedFilters { get; init; } = [];

    /// <summary>
    /// Returns the persistent sessions that a task must open. Each task opens its own session. The stored sessions of tasks that no longer exist are divided
    /// among the current tasks.
    /// </summary>
    /// <exception cref="ConnectException">The stored sessions have another client ID.</exception>
    public static async Task<IReadOnlyList<MqttSession>> AssignAsync(
        IReadOnlyList<string> filters,
        int task,
        int taskCount,
        Func<int, string> clientIdOf,
        IOffsetReader offsets,
        CancellationToken cancellationToken
    )
    {
        // Listed first, because another task can store the first session in between.
        var listed = (await offsets.ListAsync(cancellationToken)).Select(partition => partition.GetValueOrDefault(SessionField)).OfType<string>().ToList();
        var stored = await ReadStoredAsync(taskCount, clientIdOf, offsets, cancellationToken);
        if (listed.Count > 0 && stored.Count == 0)
        {
            throw new ConnectException(
                $"mqtt.client.id has changed, so the messages that the server has queued for {string.Join(", ", listed.Order(StringComparer.Ordinal))} "
                    + "would never be read. Change it back. To abandon those messages, or if there are none, stop the connector and reset its offsets."
            );
        }

        var owners = new Dictionary<string, int>();
        foreach (var (number, known) in stored)
        foreach (var filter in known)
            owners.TryAdd(filter, number);
        foreach (var (index, filter) in filters.Index())
            owners.TryAdd(filter, index % taskCount);
        var bySession = filters.Distinct().ToLookup(filter => owners[filter]);
        List<MqttSession> sessions =
        [
            .. stored
                .Keys.Where(number => number % taskCount == task)
                .Prepend(task)
                .Distinct()
                .Select(number => new MqttSession(clientIdOf(number), [.. bySession[number]], stored.GetValueOrDefault(number, []))),
        ];
        var states = await offsets.ReadAsync([.. sessions.Select(session => StatePartitionOf(session.ClientId))], cancellationToken);
        var subscriptions = states.Select(state => FiltersOf(state) ?? []);
        return [.. sessions.Zip(subscriptions, (session, known) => session with { Subscriptions = known, RemovedFilters = [.. known.Except(filters)] })];
    }

    /// <summary>The records that update the session's stored filters. Return them only after the server has confirmed the subscriptions.</summary>
    public IEnumerable<SourceRecord> ToOffsetRecords(string topic)
    {
        List<string> subscriptions = [.. Subscriptions.Except(RemovedFilters).Union(Filters)];
        if (!subscriptions.SequenceEqual(Subscriptions))
            yield return OffsetRecordOf(topic, StatePartitionOf(ClientId), subscriptions);
        if (!Filters.SequenceEqual(StoredFilters))
            yield return OffsetRecordOf(topic, PartitionOf(ClientId), Filters);
    }

    private static SourceRecord OffsetRecordOf(string topic, Dictionary<string, object?> partition, IReadOnlyList<string> filters) =>
        new()
        {
            Topic = topic,
            IsOffsetOnly = true,
            SourcePartition = partition,
            SourceOffset = new Dictionary<string, object?> { [FiltersField] = string.Join(',', filters) },
        };

    private static Dictionary<string, object?> PartitionOf(string clientId) => new() { [SessionField] = clientId };

    private static Dictionary<string, object?> StatePartitionOf(string clientId) => new() { [SourceConnector.StateField] = clientId };

    private static string[]? FiltersOf(IReadOnlyDictionary<string, object?>? offset) =>
        (offset?.GetValueOrDefault(FiltersField) as string)?.Split(',', StringSplitOptions.RemoveEmptyEntries);

    // A listed offset can hide its client ID, and a task that never connected leaves a gap in the session numbers.
    private static async Task<SortedList<int, string[]>> ReadStoredAsync(
        int taskCount,
        Func<int, string> clientIdOf,
        IOffsetReader offsets,
        CancellationToken cancellationToken
    )
    {
        var stored = new SortedList<int, string[]>();
        for (var first = 0; first < taskCount || (stored.Count > 0 && stored.Keys[^1] >= first - (LookupPageSize / 2)); first += LookupPageSize)
        {
            var partitions = Enumerable.Range(first, LookupPageSize).Select(number => PartitionOf(clientIdOf(number)));
            foreach (var (index, offset) in (await offsets.ReadAsync([.. partitions], cancellationToken)).Index())
                if (FiltersOf(offset) is { } filters)
                    stored[first + index] = filters;
        }

        return stored;
    }
}
