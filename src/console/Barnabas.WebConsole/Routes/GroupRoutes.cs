using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes for groups: members and lag.</summary>
/// <param name="lockedRecords">Returns the acquired record counts of a share group. Null if unavailable.</param>
internal sealed class GroupRoutes(Func<string, IReadOnlyDictionary<TopicPartition, long>>? lockedRecords)
{
    private const int Many = 100;

    public static async Task<HttpAnswer?> ListAsync(RouteContext context) =>
        ApiResults.Json(List(await context.GetViewAsync(), context.Query), ConsoleJson.Default.GroupList);

    public async Task<HttpAnswer?> DescribeAsync(RouteContext context)
    {
        if (await FindGroupAsync(context) is not var (view, group))
            return null;
        var detail = group.Type == "streams" ? await StreamsAsync(context, view, group) : await DetailAsync(context, view, group);
        if (detail.PartitionCount == 0 && !group.IsPartial)
            detail = detail with { MayHideOffsets = await DiagnosisRoutes.MayHideOffsetsAsync(context, view, group.Id) };
        var topics = view.Sample.Committed.GetValueOrDefault(group.Id)?.Keys.Select(partition => partition.Topic) ?? [];
        return ApiResults.Json(detail with { Topics = [.. topics.Distinct().Order(StringComparer.Ordinal)] }, ConsoleJson.Default.GroupDetail);
    }

    /// <summary>Lists the members of a group. Empty for a streams group, whose members are assigned tasks instead of partitions.</summary>
    public static async Task<IReadOnlyList<GroupMember>> MembersAsync(RouteContext context, GroupRow group) =>
        group.Type != "streams" && await DescribeGroupAsync(context, group) is { IsSuccess: true } found ? found.Value.Members : [];

    public static Listed<GroupRow> List(ClusterView view, Query query)
    {
        var rows = view
            .Sample.Groups.Keys.Where(id => id.Contains(query["text"].Trim(), StringComparison.OrdinalIgnoreCase))
            .Order(StringComparer.Ordinal)
            .Select(view.Group)
            .ToList();
        return query["sort"] switch
        {
            "behind" => Page(group => group.Lag ?? -1),
            "read" => Page(group => group.ReadPerSecond),
            "type" => Page(group => group.Type),
            "state" => Page(group => group.State),
            _ => new Listed<GroupRow>([.. Paging.Of(query, query["down"] == "true" ? Enumerable.Reverse(rows) : rows)], rows.Count),
        };

        Listed<GroupRow> Page<TKey>(Func<GroupRow, TKey> by) =>
            new([.. Paging.Of(query, query["down"] == "true" ? rows.OrderByDescending(by) : rows.OrderBy(by))], rows.Count);
    }

    public static async Task<Outcome<GroupDescription>> DescribeGroupAsync(RouteContext context, GroupRow group)
    {
        var admin = context.Clients.Admin;
        var described =
            group.Type == "share" ? admin.DescribeShareGroupsAsync([group.Id], cancellationToken: context.Stop)
            : group.HasOtherProtocol ? admin.DescribeClassicGroupsAsync([group.Id], cancellationToken: context.Stop)
            : admin.DescribeConsumerGroupsAsync([group.Id], cancellationToken: context.Stop);
        return (await described)[group.Id];
    }

    private async Task<GroupDetail> DetailAsync(RouteContext context, ClusterView view, GroupRow group)
    {
        var members = (await DescribeGroupAsync(context, group)).Value.Members;
        var readers = members
            .SelectMany(member => member.Assignment.Select(partition => (partition, member.ClientId)))
            .ToLookup(one => one.partition, one => one.ClientId);
        var offsets = ListOffsets(view.Sample, group, readers.Select(reader => reader.Key));
        var partitions = Partitions(context, view.Sample, offsets, partition => readers[partition].FirstOrDefault());
        if (group.Type == "share")
            partitions = await WithSharesAsync(context, group.Id, partitions);
        return new GroupDetail(
            group,
            view.LagOverTime(group.Id),
            [.. members.Select(member => new MemberRow(member.MemberId, member.ClientId, member.Host, member.Assignment.Count, null))],
            partitions,
            offsets.Count,
            []
        );
    }

    /// <summary>Lists the committed offsets, and the assigned partitions that have none.</summary>
    private static Dictionary<TopicPartition, long> ListOffsets(ClusterSample sample, GroupRow group, IEnumerable<TopicPartition> assigned)
    {
        var committed = sample.Committed.GetValueOrDefault(group.Id);
        var offsets = committed?.ToDictionary() ?? [];
        foreach (var partition in assigned)
        {
            // Members of a share group can acquire records before the partition has any persisted state.
            if (group.Type == "share")
                offsets.TryAdd(partition, sample.FirstOffsets.GetValueOrDefault(partition));
            else if (committed is not null && sample.Topics.ContainsKey(partition.Topic))
                offsets.TryAdd(partition, -1);
        }
        return offsets;
    }

    private async Task<IReadOnlyList<GroupPartition>> WithSharesAsync(RouteContext context, string group, IReadOnlyList<GroupPartition> partitions)
    {
        var locked = lockedRecords?.Invoke(group);
        var states = await context.Clients.Admin.DescribeSharePartitionsAsync(
            group,
            [.. partitions.Select(row => new TopicPartition(row.Topic, row.Partition))],
            cancellationToken: context.Stop
        );
        return
        [
            .. partitions.Select(row =>
            {
                var partition = new TopicPartition(row.Topic, row.Partition);
                var records = states[partition].IsSuccess ? states[partition].Value : [];
                var again = records.Where(one => one is { State: SharedRecordState.Available, Deliveries: > 0 }).ToList();
                return row with
                {
                    Share = new SharePartition(
                        locked?.GetValueOrDefault(partition),
                        again.Sum(CountOf),
                        again.Select(one => one.Deliveries).DefaultIfEmpty().Max(),
                        records.Where(one => one.State == SharedRecordState.Archived).Sum(CountOf)
                    ),
                };
            }),
        ];

        static long CountOf(SharedRecords records) => records.LastOffset - records.FirstOffset + 1;
    }

    private static async Task<GroupDetail> StreamsAsync(RouteContext context, ClusterView view, GroupRow group)
    {
        string[] ids = [group.Id];
        var found = (await context.Clients.Admin.DescribeStreamsGroupsAsync(ids, cancellationToken: context.Stop))[group.Id].Value;
        var runners = found
            .Members.SelectMany(member =>
                member.Assignment.Active.SelectMany(tasks =>
                    tasks.Partitions.Select(partition => (Task: (tasks.SubtopologyId, partition), ClientId: NameOf(group.Id, member)))
                )
            )
            .ToLookup(one => one.Task, one => one.ClientId);
        var topology = found
            .Subtopologies.Select(part =>
            {
                IReadOnlyList<string> sources = [.. part.SourceTopics, .. part.RepartitionSourceTopics];
                var tasks = sources.Select(topic => view.Sample.Topics.GetValueOrDefault(topic)?.Partitions.Count ?? 0).DefaultIfEmpty().Max();
                return new SubtopologyRow(
                    part.SubtopologyId,
                    sources,
                    part.StateChangelogTopics,
                    [.. Enumerable.Range(0, tasks).Select(task => runners[(part.SubtopologyId, task)].FirstOrDefault())]
                );
            })
            .ToList();
        var assigned = topology.SelectMany(part =>
            part.Sources.SelectMany(topic => part.Tasks.Index().Where(task => task.Item is not null).Select(task => new TopicPartition(topic, task.Index)))
        );
        var offsets = ListOffsets(view.Sample, group, assigned.Where(view.Sample.NextOffsets.ContainsKey));
        return new GroupDetail(
            group,
            view.LagOverTime(group.Id),
            [
                .. found.Members.Select(member => new MemberRow(
                    member.MemberId,
                    NameOf(group.Id, member),
                    null,
                    member.Assignment.Active.Sum(tasks => tasks.Partitions.Count),
                    TasksOf(member.Assignment)
                )),
            ],
            Partitions(context, view.Sample, offsets, partition =>
                topology.FirstOrDefault(part => part.Sources.Contains(partition.Topic))?.Tasks.ElementAtOrDefault(partition.Partition)
            ),
            offsets.Count,
            topology
        );
    }

    // Strips the application ID prefix and the -consumer suffix that Kafka Streams adds to a thread's client ID.
    private static string NameOf(string group, StreamsGroupMember member)
    {
        var name = member.ClientId;
        if (name.StartsWith(group + "-", StringComparison.Ordinal))
            name = name[(group.Length + 1)..];
        return name.EndsWith("-consumer", StringComparison.Ordinal) ? name[..^"-consumer".Length] : name;
    }

    private static string TasksOf(StreamsTasks tasks) =>
        string.Join(
            "; ",
            new[] { ("active", tasks.Active), ("standby", tasks.Standby), ("warm-up", tasks.Warmup) }
                .Where(kind => kind.Item2.Count > 0)
                .Select(kind =>
                    $"{kind.Item1} {string.Join(" ", kind.Item2.SelectMany(part => part.Partitions.Select(partition => $"{part.SubtopologyId}_{partition}")))}"
                )
        );

    private static IReadOnlyList<GroupPartition> Partitions(
        RouteContext context,
        ClusterSample sample,
        IReadOnlyDictionary<TopicPartition, long> offsets,
        Func<TopicPartition, string?> readerOf
    )
    {
        var sorted = offsets.Select(offset => (offset.Key, offset.Value, Next: sample.NextOffsets.TryGetValue(offset.Key, out var next) ? next : (long?)null));
        // If there are many partitions, show those with the highest lag first.
        sorted =
            offsets.Count > Many
                ? sorted.OrderByDescending(one => one.Value < 0 ? null : one.Next - one.Value)
                : sorted.OrderBy(one => one.Key.Topic, StringComparer.Ordinal).ThenBy(one => one.Key.Partition);
        return
        [
            .. Paging
                .Of(context.Query, sorted)
                .Select(one => new GroupPartition(one.Key.Topic, one.Key.Partition, one.Value, one.Next, readerOf(one.Key), null)
                {
                    FirstOffset = sample.FirstOffsets.TryGetValue(one.Key, out var first) ? first : null,
                }),
        ];
    }

    public static async Task<HttpAnswer?> DeleteAsync(RouteContext context)
    {
        if (await FindGroupAsync(context) is not (_, { Id: var group }))
            return null;
        string[] groups = [group];
        _ = (await context.Clients.Admin.DeleteGroupsAsync(groups, cancellationToken: context.Stop))[group].Value;
        await context.Clients.Watch.RefreshAsync(context.Stop);
        return ApiResults.Done(group);
    }

    public static async Task<(ClusterView View, GroupRow Group)?> FindGroupAsync(RouteContext context)
    {
        var view = await context.GetViewAsync();
        return view.Sample.Groups.ContainsKey(context["group"]) ? (view, view.Group(context["group"])) : null;
    }
}
