using Barnabas.Client.Admin;
using Barnabas.Operations.Offsets;
using Barnabas.Operations.Probing;
using Barnabas.Protocol;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Topics;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes that list, create, alter and delete topics.</summary>
internal static class TopicRoutes
{
    public static async Task<HttpAnswer?> ListAsync(RouteContext context) =>
        ApiResults.Json(List(await context.GetViewAsync(), context.Query), ConsoleJson.Default.TopicList);

    public static async Task<HttpAnswer?> DescribeAsync(RouteContext context)
    {
        if (await RecordRoutes.FindTopicAsync(context) is null)
            return null;
        var (view, topic) = (await context.GetViewAsync(), context["topic"]);
        return view.Sample.Topics.ContainsKey(topic) ? ApiResults.Json(Detail(view, topic, context.Query), ConsoleJson.Default.TopicDetail) : null;
    }

    public static Listed<TopicRow> List(ClusterView view, Query query)
    {
        var found = view
            .Sample.Topics.Values.Where(topic =>
                (query["internal"] == "true" || !view.Sample.IsInternal(topic.Name))
                && topic.Name.Contains(query["text"].Trim(), StringComparison.OrdinalIgnoreCase)
            )
            .Select(topic => topic.Name)
            .Order(StringComparer.Ordinal)
            .ToList();
        return query["sort"] switch
        {
            "partitions" => Page(found.Select(view.Topic), topic => topic.Partitions),
            "records" => Page(found.Select(view.Topic), topic => topic.Records),
            "size" => Page(found.Select(view.Topic), topic => topic.Bytes ?? 0),
            "written" => Page(found.Select(view.Topic), topic => topic.WrittenPerSecond),
            "behind" => Page(found.Select(view.Topic), topic => topic.Lag ?? -1),
            // Compute rows only for the requested page.
            _ => new Listed<TopicRow>([.. Paging.Of(query, query["down"] == "true" ? Enumerable.Reverse(found) : found).Select(view.Topic)], found.Count),
        };

        Listed<TopicRow> Page<TKey>(IEnumerable<TopicRow> rows, Func<TopicRow, TKey> by) =>
            new([.. Paging.Of(query, query["down"] == "true" ? rows.OrderByDescending(by) : rows.OrderBy(by))], found.Count);
    }

    private static TopicDetail Detail(ClusterView view, string name, Query query)
    {
        var sample = view.Sample;
        var partitions = Paging.Of(query, sample.Topics[name].Partitions).Select(partition => RowOf(sample, name, partition));
        return new TopicDetail(view.Topic(name), [.. partitions], [.. view.GroupsOf(name)]) { TopicId = sample.Topics[name].TopicId.ToString() };
    }

    public static PartitionRow RowOf(ClusterSample sample, string topic, PartitionDescription partition)
    {
        var key = new TopicPartition(topic, partition.Partition);
        return new PartitionRow(
            partition.Partition,
            partition.Leader?.Id,
            [.. partition.Replicas.Select(node => node.Id)],
            [.. partition.InSyncReplicas.Select(node => node.Id)],
            sample.FirstOffsets.GetValueOrDefault(key),
            sample.NextOffsets.GetValueOrDefault(key),
            sample.SizeOf(topic, partition)
        )
        {
            HasOffsets = sample.OffsetRangeOf(key) is not null,
            Tiers = sample.Tiers.GetValueOrDefault(key)?.ToRow(),
        };
    }

    public static async Task<HttpAnswer?> ConfigsAsync(RouteContext context)
    {
        var resource = new ConfigResource(ConfigResourceType.Topic, context["topic"]);
        var configs = (await context.Clients.Admin.DescribeConfigsAsync([resource], includeDocumentation: true, cancellationToken: context.Stop))[
            resource
        ].Value;
        IReadOnlyList<ConfigRow> rows =
        [
            .. configs
                .Select(entry => new ConfigRow(entry.Name, entry.Value, entry.Source == ConfigEntrySource.DynamicTopicConfig, entry.Documentation)
                {
                    IsFromBroker =
                        entry.Source
                            is ConfigEntrySource.DynamicBrokerConfig
                                or ConfigEntrySource.DynamicDefaultBrokerConfig
                                or ConfigEntrySource.StaticBrokerConfig,
                })
                .OrderByDescending(row => row.IsOwn)
                .ThenByDescending(row => row.IsFromBroker)
                .ThenBy(row => row.Name, StringComparer.Ordinal),
        ];
        return ApiResults.Json(rows, ConsoleJson.Default.Configs);
    }

    public static async Task<HttpAnswer?> CreateAsync(RouteContext context)
    {
        var form = context.Read(ConsoleJson.Default.NewTopicForm);
        var topic = new NewTopic
        {
            Name = form.Name.Trim(),
            PartitionCount = form.Partitions ?? -1,
            ReplicationFactor = form.Replicas ?? -1,
            Configs = form.Configs?.ToDictionary(config => config.Key, config => (string?)config.Value) ?? [],
        };
        if (TopicProtection.NeedsSinglePartition(topic.Name) && form.Partitions > 1)
            throw new FormatException($"{topic.Name} is the name of an internal topic that must have exactly one partition.");
        _ = (await context.Clients.Admin.CreateTopicsAsync([topic], cancellationToken: context.Stop))[topic.Name].Value;
        await context.Clients.Watch.RefreshAsync(context.Stop);
        return ApiResults.Done(topic.Name);
    }

    public static async Task<HttpAnswer?> ChangeAsync(RouteContext context)
    {
        var topic = context["topic"];
        var change = context.Read(ConsoleJson.Default.TopicChange);
        await RejectRecreatedAsync(context);
        if (change.Expected is { } expected)
            await RejectChangedAsync(context, expected);
        if (change.Partitions is not null)
            await RejectInternalAsync(context, topic, "add partitions to it");
        if (change.Configs is { Count: > 0 })
            await RejectUnsafeAsync(context, change.Configs);
        if (change.Partitions is { } partitions)
            _ = (
                await context.Clients.Admin.CreatePartitionsAsync(
                    new Dictionary<string, NewPartitions> { [topic] = new(partitions) },
                    cancellationToken: context.Stop
                )
            )[topic].Value;
        if (change.Configs is { Count: > 0 } configs)
        {
            var resource = new ConfigResource(ConfigResourceType.Topic, topic);
            IReadOnlyList<AlterConfig> changes =
            [
                .. configs.Select(config => new AlterConfig(
                    config.Key,
                    config.Value is null ? AlterConfigOperation.Delete : AlterConfigOperation.Set,
                    config.Value
                )),
            ];
            _ = (
                await context.Clients.Admin.IncrementalAlterConfigsAsync(
                    new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [resource] = changes },
                    cancellationToken: context.Stop
                )
            )[resource].Value;
        }
        await context.Clients.Watch.RefreshAsync(context.Stop);
        return ApiResults.Done(topic);
    }

    /// <summary>Counts the records that setting <c>name</c> to <c>value</c>, or to its default, would delete.</summary>
    public static async Task<HttpAnswer?> EstimateLossAsync(RouteContext context)
    {
        var (admin, query, resource) = (context.Clients.Admin, context.Query, new ConfigResource(ConfigResourceType.Topic, context["topic"]));
        var configs = (await admin.DescribeConfigsAsync([resource], includeSynonyms: true, cancellationToken: context.Stop))[resource].Value;
        var change = RetentionChange.Of(configs, query["name"], query["default"] == "true" ? null : query["value"]);
        if (!change.DeletesRecords)
            return ApiResults.Json(new RecordLoss(0), ConsoleJson.Default.RecordLoss);
        await context.Clients.Watch.RefreshAsync(context.Stop);
        var sample = (await context.GetViewAsync()).Sample;
        if (!sample.Topics.TryGetValue(resource.Name, out var topic))
            return null;
        var rows = topic.Partitions.ToDictionary(one => new TopicPartition(topic.Name, one.Partition), one => RowOf(sample, topic.Name, one));
        var planner = new OffsetPlanner(admin, null, context.Stop);
        var (starts, _) = await planner.SeekAsync(rows.Keys, OffsetSpec.Earliest);
        var (ends, _) = await planner.SeekAsync(rows.Keys, OffsetSpec.Latest);
        var now = context.Clients.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var kept =
            change.MayDeleteAny ? ends
            : change.MaxAgeMs is { } age ? (await planner.SeekAsync(rows.Keys, OffsetSpec.ForTimestamp(Math.Max(0, now - age)))).Offsets
            : starts;
        var records = rows.Sum(one =>
            Math.Max(
                kept[one.Key] - starts[one.Key],
                change.CountOverSize(ends[one.Key] - starts[one.Key], one.Value.Bytes + (one.Value.Tiers is { } tiers ? tiers.RemoteBytes : 0))
            )
        );
        return ApiResults.Json(new RecordLoss(records), ConsoleJson.Default.RecordLoss);
    }

    public static async Task<HttpAnswer?> DeleteAsync(RouteContext context)
    {
        var topic = context["topic"];
        await RejectInternalAsync(context, topic, "delete it");
        await RejectRecreatedAsync(context);
        string[] topics = [topic];
        _ = (await context.Clients.Admin.DeleteTopicsAsync(topics, cancellationToken: context.Stop))[topic].Value;
        await context.Clients.Watch.RefreshAsync(context.Stop);
        return ApiResults.Done(topic);
    }

    /// <exception cref="FormatException">The request has a topic ID, and the route's topic has another one.</exception>
    public static async Task RejectRecreatedAsync(RouteContext context)
    {
        if (context.Query["topicId"] is not { Length: > 0 } expected)
            return;
        string[] topics = [context["topic"]];
        var topic = (await context.Clients.Admin.DescribeTopicsAsync(topics, cancellationToken: context.Stop))[topics[0]].Value;
        if (topic.TopicId.ToString() != expected)
            throw new FormatException($"Topic {topic.Name} was deleted and re-created after you opened it. Reload the page.");
    }

    private static async Task RejectChangedAsync(RouteContext context, IReadOnlyDictionary<string, string?> expected)
    {
        var resource = new ConfigResource(ConfigResourceType.Topic, context["topic"]);
        var described = await context.Clients.Admin.DescribeConfigsAsync([resource], cancellationToken: context.Stop);
        foreach (var entry in described[resource].Value)
        {
            if (expected.TryGetValue(entry.Name, out var value) && value != entry.Value)
                throw new FormatException($"{entry.Name} was changed to {entry.Value} after you opened it. Cancel and edit it again.");
        }
    }

    /// <param name="context">The request.</param>
    /// <param name="topic">The topic to be changed.</param>
    /// <param name="action">The change, such as "delete it".</param>
    /// <exception cref="FormatException">The topic is internal.</exception>
    public static async Task RejectInternalAsync(RouteContext context, string topic, string action)
    {
        if (await FindOwnerAsync(context, topic) is { } owner)
            throw TopicProtection.Reject(topic, owner, action);
    }

    private static async Task RejectUnsafeAsync(RouteContext context, IReadOnlyDictionary<string, string?> changes)
    {
        var resource = new ConfigResource(ConfigResourceType.Topic, context["topic"]);
        if (await FindOwnerAsync(context, resource.Name) is not { } owner)
            return;
        var current = (await context.Clients.Admin.DescribeConfigsAsync([resource], cancellationToken: context.Stop))[resource].Value;
        foreach (var (key, value) in changes)
        {
            if (!TopicProtection.IsSafeChange(owner, key, current.FirstOrDefault(entry => entry.Name == key)?.Value, value))
                throw TopicProtection.Reject(resource.Name, owner, value is null ? $"reset {key}" : $"set {key} to {value}");
        }
    }

    private static async Task<TopicOwner?> FindOwnerAsync(RouteContext context, string topic) =>
        await RecordRoutes.ExistsAsync(context, topic)
            ? await context.Clients.Classifier.FindOwnerAsync((await context.GetViewAsync()).Sample, topic, context.Stop)
            : null;
}

/// <summary>Applies the paging parameters of a request to a list.</summary>
internal static class Paging
{
    private const int Most = 1_000;

    public static IEnumerable<T> Of<T>(Query query, IEnumerable<T> rows) =>
        rows.Skip((int)(query.Number("skip") ?? 0)).Take((int)Math.Clamp(query.Number("most") ?? Most, 1, Most));
}
