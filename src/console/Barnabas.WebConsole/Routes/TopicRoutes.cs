using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes that list, create, alter and delete topics.</summary>
internal static class TopicRoutes
{
    public static async Task<HttpAnswer?> ListAsync(Asked asked) =>
        ApiResults.Json(List(await asked.GetViewAsync(), asked.Query), ConsoleJson.Default.TopicList);

    public static async Task<HttpAnswer?> DescribeAsync(Asked asked)
    {
        var (picture, topic) = (await asked.GetViewAsync(), asked["topic"]);
        return picture.Sample.Topics.ContainsKey(topic) ? ApiResults.Json(Detail(picture, topic, asked.Query), ConsoleJson.Default.TopicDetail) : null;
    }

    public static Listed<TopicRow> List(ClusterView picture, Query query)
    {
        var found = picture
            .Sample.Topics.Values.Where(topic =>
                (query["internal"] == "true" || !topic.IsInternal) && topic.Name.Contains(query["text"].Trim(), StringComparison.OrdinalIgnoreCase)
            )
            .Select(topic => topic.Name)
            .Order(StringComparer.Ordinal)
            .ToList();
        return query["sort"] switch
        {
            "partitions" => Page(found.Select(picture.Topic), topic => topic.Partitions),
            "records" => Page(found.Select(picture.Topic), topic => topic.Records),
            "size" => Page(found.Select(picture.Topic), topic => topic.Bytes ?? 0),
            "written" => Page(found.Select(picture.Topic), topic => topic.WrittenPerSecond),
            "behind" => Page(found.Select(picture.Topic), topic => topic.Lag ?? -1),
            // Compute rows only for the requested page.
            _ => new Listed<TopicRow>([.. Paging.Of(query, query["down"] == "true" ? Enumerable.Reverse(found) : found).Select(picture.Topic)], found.Count),
        };

        Listed<TopicRow> Page<TKey>(IEnumerable<TopicRow> rows, Func<TopicRow, TKey> by) =>
            new([.. Paging.Of(query, query["down"] == "true" ? rows.OrderByDescending(by) : rows.OrderBy(by))], found.Count);
    }

    private static TopicDetail Detail(ClusterView picture, string name, Query query)
    {
        var look = picture.Sample;
        var partitions = Paging.Of(query, look.Topics[name].Partitions).Select(partition => RowOf(look, name, partition));
        return new TopicDetail(picture.Topic(name), [.. partitions], [.. picture.ReadersOf(name).Select(picture.Group)]);
    }

    public static PartitionRow RowOf(ClusterSample look, string topic, PartitionDescription partition)
    {
        var key = new TopicPartition(topic, partition.Partition);
        return new PartitionRow(
            partition.Partition,
            partition.Leader?.Id,
            [.. partition.Replicas.Select(node => node.Id)],
            [.. partition.InSyncReplicas.Select(node => node.Id)],
            look.FirstOffsets.GetValueOrDefault(key),
            look.NextOffsets.GetValueOrDefault(key),
            look.SizeOf(topic, partition)
        );
    }

    public static async Task<HttpAnswer?> ConfigsAsync(Asked asked)
    {
        var resource = new ConfigResource(ConfigResourceType.Topic, asked["topic"]);
        var configs = (await asked.Clients.Admin.DescribeConfigsAsync([resource], includeDocumentation: true, cancellationToken: asked.Stop))[resource].Value;
        IReadOnlyList<ConfigRow> rows =
        [
            .. configs
                .Select(entry => new ConfigRow(entry.Name, entry.Value, entry.Source == ConfigEntrySource.DynamicTopicConfig, entry.Documentation))
                .OrderByDescending(row => row.IsOwn)
                .ThenBy(row => row.Name, StringComparer.Ordinal),
        ];
        return ApiResults.Json(rows, ConsoleJson.Default.Configs);
    }

    public static async Task<HttpAnswer?> CreateAsync(Asked asked)
    {
        var form = asked.Read(ConsoleJson.Default.NewTopicForm);
        var topic = new NewTopic
        {
            Name = form.Name.Trim(),
            PartitionCount = form.Partitions ?? -1,
            ReplicationFactor = form.Replicas ?? -1,
            Configs = form.Configs?.ToDictionary(config => config.Key, config => (string?)config.Value) ?? [],
        };
        _ = (await asked.Clients.Admin.CreateTopicsAsync([topic], cancellationToken: asked.Stop))[topic.Name].Value;
        await asked.Clients.Watch.RefreshAsync(asked.Stop);
        return ApiResults.Done(topic.Name);
    }

    public static async Task<HttpAnswer?> ChangeAsync(Asked asked)
    {
        var topic = asked["topic"];
        var change = asked.Read(ConsoleJson.Default.TopicChange);
        if (change.Partitions is { } partitions)
            _ = (
                await asked.Clients.Admin.CreatePartitionsAsync(
                    new Dictionary<string, NewPartitions> { [topic] = new(partitions) },
                    cancellationToken: asked.Stop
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
                await asked.Clients.Admin.IncrementalAlterConfigsAsync(
                    new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [resource] = changes },
                    cancellationToken: asked.Stop
                )
            )[resource].Value;
        }
        await asked.Clients.Watch.RefreshAsync(asked.Stop);
        return ApiResults.Done(topic);
    }

    public static async Task<HttpAnswer?> DeleteAsync(Asked asked)
    {
        var topic = asked["topic"];
        string[] topics = [topic];
        _ = (await asked.Clients.Admin.DeleteTopicsAsync(topics, cancellationToken: asked.Stop))[topic].Value;
        await asked.Clients.Watch.RefreshAsync(asked.Stop);
        return ApiResults.Done(topic);
    }
}

/// <summary>Applies the paging parameters of a request to a list.</summary>
internal static class Paging
{
    private const int Most = 1_000;

    public static IEnumerable<T> Of<T>(Query query, IEnumerable<T> rows) =>
        rows.Skip((int)(query.Number("skip") ?? 0)).Take((int)Math.Clamp(query.Number("most") ?? Most, 1, Most));
}
