using System.Collections.Concurrent;
using Barnabas.Client.Admin;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Operations.Diagnostics;

/// <summary>
/// Reads a <see cref="DiagnosisSnapshot"/>. It changes nothing, and the number of its requests depends on the brokers, not on the groups or partitions. A part
/// that cannot be read becomes a <see cref="ReadFailure"/>. The timeout applies to each request. A window of zero returns without waiting. Thread-safe.
/// </summary>
internal sealed class DiagnosisReader(AdminClient admin, TimeProvider time, TimeSpan timeout)
{
    /// <summary>Longer than the consumer's default commit interval and heartbeat interval.</summary>
    public static readonly TimeSpan DefaultWindow = TimeSpan.FromSeconds(6);

    private const int MaxGroups = 2000;
    private const int MaxTransactions = 20;

    // Apache Kafka shows rebalances only to an observer who samples the members.
    private const int SamplesWithoutActivity = 12;

    public Task<DiagnosisSnapshot> ReadGroupAsync(string group, TimeSpan window, CancellationToken stop) =>
        ReadAsync(new(SubjectKind.Group, group) { Window = window }, new(group, []), stop);

    /// <summary>Reads a topic, and the groups that read it.</summary>
    public Task<DiagnosisSnapshot> ReadTopicAsync(string topic, TimeSpan window, CancellationToken stop) =>
        ReadAsync(new(SubjectKind.Topic, topic) { Window = window }, new(null, [topic]) { ListsGroups = true }, stop);

    /// <summary>Reads the topics that one consumer reads, and its group if it has one.</summary>
    public Task<DiagnosisSnapshot> ReadConsumerAsync(string? group, IReadOnlyList<string> topics, TimeSpan window, CancellationToken stop) =>
        ReadAsync(new(SubjectKind.Group, group ?? "") { Window = window }, new(group, topics), stop);

    /// <summary>Reads the given topics and all groups, without a window.</summary>
    public Task<DiagnosisSnapshot> ReadClusterAsync(IReadOnlyList<string> topics, CancellationToken stop) =>
        ReadAsync(new(SubjectKind.Cluster, ""), new(null, topics) { ListsGroups = true }, stop);

    /// <summary>Reads a connector and, for a sink, its group and topics.</summary>
    /// <param name="name">The connector's name.</param>
    /// <param name="readConnector">Returns the connector's state, or null if it does not exist. Its exceptions are not caught.</param>
    /// <param name="window">The time between the samples.</param>
    /// <param name="stop">Cancels the reading.</param>
    public async Task<DiagnosisSnapshot> ReadConnectorAsync(
        string name,
        Func<CancellationToken, Task<ConnectorState?>> readConnector,
        TimeSpan window,
        CancellationToken stop
    )
    {
        var snapshot = new DiagnosisSnapshot(SubjectKind.Connector, name) { Window = window };
        if (await readConnector(stop) is not { } earlier)
            return snapshot;
        if (earlier is { IsSink: true, HasOwnCluster: false })
            snapshot = await ReadAsync(snapshot, new(earlier.GroupOf(name), earlier.Topics), stop);
        else
            await Task.Delay(window, time, stop);
        return snapshot with { EarlierConnector = earlier, Connector = snapshot.IsObserved ? await readConnector(stop) : earlier };
    }

    private async Task<DiagnosisSnapshot> ReadAsync(DiagnosisSnapshot snapshot, Scope scope, CancellationToken stop)
    {
        var failures = new ConcurrentQueue<ReadFailure>();
        var (groupReader, logs) = (new GroupReader(admin.Cluster, timeout, failures.Enqueue), new LogReader(admin, timeout, failures.Enqueue));
        if (await TryAsync("the cluster", admin.DescribeClusterAsync(timeout: timeout, cancellationToken: stop)) is not { Nodes: var brokers })
            return snapshot with { Failures = [.. failures] };

        var listed = scope.ListsGroups ? await groupReader.ListAsync(brokers, stop) : [];
        var first = scope.Group is null
            ? await groupReader.ReadAsync(listed.Take(MaxGroups), stop)
            : await groupReader.ReadAsync(scope.Group, isFirst: true, stop);
        var samples = first
            .Where(group => snapshot.Kind != SubjectKind.Topic || group.Value.Topics().Contains(snapshot.Name))
            .ToDictionary(group => group.Key, group => new List<GroupState> { group.Value });
        var evidenceClient = new EvidenceClient(admin, timeout, failures.Enqueue);
        var (names, source) =
            scope is { Group: { } id, Topics.Count: 0 } && first.TryGetValue(id, out var state) ? (await FindTopicsAsync(id, state), id) : (scope.Topics, null);
        var topics = await logs.AddOffsetsAsync(await logs.DescribeAsync(names, source, readsCleanupPolicy: snapshot.IsObserved, stop), isFirst: true, stop);
        var started = time.GetTimestamp();

        if (snapshot.IsObserved)
            await AddPendingOffsetsAsync();
        if (snapshot.Kind == SubjectKind.Topic && await TryAsync("the coordinators", logs.FindOfflineCoordinatorsAsync(stop)) is { Count: > 0 } offline)
            failures.Enqueue(new("some groups", ErrorCode.CoordinatorNotAvailable, $"Their coordinators are offline: {Summaries.Of(offline)}."));

        var steps = snapshot.IsObserved && samples.Values.Any(group => group[0].Activity is null) ? SamplesWithoutActivity : 1;
        for (var step = 0; step < steps; step++)
        {
            await Task.Delay(snapshot.Window / steps, time, stop);
            var next =
                scope.Group is not null && samples.Count > 0
                    ? await groupReader.ReadAsync(scope.Group, isFirst: false, stop)
                    : await groupReader.ReadAsync(listed.Where(group => samples.ContainsKey(group.Id)), stop);
            // A group without a final sample would seem to have made no progress.
            samples = samples
                .Where(group => next.ContainsKey(group.Key))
                .ToDictionary(group => group.Key, group => (List<GroupState>)[.. group.Value, next[group.Key]]);
        }

        await AddPendingOffsetsAsync();
        List<GroupHistory> groups = [.. samples.OrderBy(group => group.Key, StringComparer.Ordinal).Select(group => new GroupHistory(group.Key, group.Value))];
        var observed = time.GetElapsedTime(started);
        if (snapshot.IsObserved)
        {
            topics = await logs.AddRecordAgesAsync(await logs.AddOffsetsAsync(topics, isFirst: false, stop), groups, time.GetUtcNow(), stop);
            topics = await new RecordFinder(admin.Cluster, timeout, failures.Enqueue).AddNextRecordsAsync(topics, groups, stop);
        }
        if (snapshot.Kind != SubjectKind.Cluster)
            topics = await TryAsync("the topics", logs.AddSimilarNamesAsync(topics, stop)) ?? topics;
        var blocked = topics
            .SelectMany(topic => topic.Partitions)
            .Where(one => one.Latest is { } log && log.LastStable < log.End && log.LastStable == one.Earlier?.LastStable);
        var transactions = await TryAsync(
            "the transactions",
            new TransactionReader(admin, time, timeout).ReadOpenAsync([.. blocked.Select(one => one.Id)], MaxTransactions, stop)
        );
        var evidence = await evidenceClient.ReadAsync(brokers, snapshot.Kind == SubjectKind.Topic ? [.. topics.Select(topic => topic.Name)] : [], stop);
        var measured = snapshot is { Kind: SubjectKind.Topic, IsObserved: true } ? topics : [];
        var lacksController = failures.Any(failure => failure.IsBrokerUnreachable) && await LacksControllerAsync(stop);
        return snapshot with
        {
            NowMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            Topics = topics,
            Groups = groups,
            OmittedGroups = Math.Max(0, listed.Count - MaxGroups),
            Transactions = transactions ?? [],
            Rejections = Array.TrueForAll(evidence, one => one is null) ? null : [.. evidence.SelectMany(one => one?.Rejections ?? [])],
            Consumers = [.. evidence.SelectMany(one => one?.Consumers ?? [])],
            Traffic = EvidenceClient.TrafficOf(evidence, measured.Select(topic => (topic.Name, topic.Produced / observed.TotalSeconds))),
            IsTrafficComplete = EvidenceClient.IsTrafficComplete(evidence),
            LacksController = lacksController,
            Failures = [.. failures],
        };

        async Task<IReadOnlyList<string>> FindTopicsAsync(string group, GroupState described)
        {
            if (described.HasHiddenOffsets == true)
                failures.Enqueue(ReadFailure.OfHiddenTopics(group));
            // Some clients do not join until their topic exists, so only the brokers know which one they have asked for.
            var reports = described.Members.Any(member => member.Assignment.Count > 0) ? [] : await evidenceClient.ReadAsync(brokers, [], stop);
            var missed = StartRules.TopicsOf([.. reports.SelectMany(one => one?.Consumers ?? [])], group, ConsumerStep.MissedTopic);
            return [.. described.Topics().Union(missed).Order(StringComparer.Ordinal)];
        }

        async Task AddPendingOffsetsAsync()
        {
            foreach (var (id, pending) in await groupReader.ReadPendingAsync(samples.Select(group => (group.Key, group.Value[^1])), topics, stop))
            {
                if (samples.TryGetValue(id, out var states))
                    states[^1] = states[^1] with { PendingOffsets = pending };
            }
        }

        async Task<T?> TryAsync<T>(string part, Task<T> reading)
            where T : class?
        {
            try
            {
                return await reading;
            }
            catch (KafkaException error)
            {
                failures.Enqueue(new(part, error.ErrorCode, error.Message));
                return null;
            }
        }
    }

    // Without a controller, nothing fences a failed broker, so the metadata still shows it as a leader and in sync. Any response proves that there is one.
    private async Task<bool> LacksControllerAsync(CancellationToken stop)
    {
        try
        {
            await admin.DescribeMetadataQuorumAsync(timeout, stop);
            return false;
        }
        catch (KafkaException error)
        {
            return error.ErrorCode == ErrorCode.RequestTimedOut;
        }
    }

    /// <summary>The group and topics to read. A group without topics stands for the topics that it reads.</summary>
    private sealed record Scope(string? Group, IReadOnlyList<string> Topics)
    {
        public bool ListsGroups { get; init; }
    }
}
