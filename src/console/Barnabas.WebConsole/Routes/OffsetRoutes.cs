using Barnabas.Client.Admin;
using Barnabas.Operations.Offsets;
using Barnabas.Protocol;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes that reset and delete the committed offsets of a group.</summary>
internal static class OffsetRoutes
{
    public static async Task<HttpAnswer?> ResetAsync(RouteContext context)
    {
        // The group may have committed offsets or stopped since the last poll.
        await context.Clients.Watch.RefreshAsync(context.Stop);
        if (await GroupRoutes.FindGroupAsync(context) is not var (view, group))
            return null;
        var reset = context.Read(ConsoleJson.Default.GroupReset);
        var committed = await RequireCommittedAsync(context, view, group);
        var (plan, _) = await PlanAsync(context, view, reset, committed);
        if (!reset.IsPreview)
        {
            if (group.State is not ("Empty" or "Dead"))
                throw new KafkaException(
                    ErrorCode.NonEmptyGroup,
                    $"Stop the members of {group.Id} first. Offsets can only be reset for an inactive group, but its state is {group.State}."
                );
            var outcomes =
                group.Type == "share"
                    ? await context.Clients.Admin.AlterShareGroupOffsetsAsync(
                        group.Id,
                        plan.ToDictionary(one => one.Key, one => one.Value),
                        cancellationToken: context.Stop
                    )
                    : await context.Clients.Admin.AlterGroupOffsetsAsync(
                        group.Id,
                        plan.ToDictionary(one => one.Key, one => new OffsetAndMetadata(one.Value)),
                        cancellationToken: context.Stop
                    );
            foreach (var outcome in outcomes.Values)
                _ = outcome.Value;
            await context.Clients.Watch.RefreshAsync(context.Stop);
        }
        return ApiResults.Json<IReadOnlyList<ResetRow>>(
            [
                .. plan.OrderBy(one => one.Key.Topic, StringComparer.Ordinal)
                    .ThenBy(one => one.Key.Partition)
                    .Select(one => new ResetRow(one.Key.Topic, one.Key.Partition, committed.TryGetValue(one.Key, out var old) ? old : null, one.Value)),
            ],
            ConsoleJson.Default.ResetRows
        );
    }

    private static async Task<OffsetPlan> PlanAsync(
        RouteContext context,
        ClusterView view,
        GroupReset reset,
        IReadOnlyDictionary<TopicPartition, long> committed
    )
    {
        if (reset is { To: ResetTo.Time or ResetTo.Ago, Number: < 0 })
            throw new FormatException("The timestamp or duration must not be negative.");
        if (reset.Topic is not null && !view.Sample.Topics.ContainsKey(reset.Topic))
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic {reset.Topic} not found.");
        var planner = new OffsetPlanner(context.Clients.Admin, null, context.Stop);
        List<TopicPartition> partitions = reset.Topic is null ? [.. committed.Keys] : [new(reset.Topic, 0)];
        if (reset is not { Topic: null, To: ResetTo.Shift })
            partitions = await planner.ExpandToTopicsAsync(partitions);
        partitions.RemoveAll(partition => reset.Partition is { } only && partition.Partition != only);
        if (partitions.Count == 0)
            throw new FormatException(
                reset.Topic is null ? "The group has no matching committed offsets. Enter a topic." : $"Topic {reset.Topic} has no partition {reset.Partition}."
            );
        if (reset.Confirmed is { } rows)
        {
            var confirmed = rows.Where(row => row?.Topic is not null).ToLookup(row => new TopicPartition(row.Topic, row.Partition), row => row.NewOffset);
            return rows.Count == partitions.Count && partitions.TrueForAll(confirmed.Contains)
                ? await planner.ClampAsync(confirmed.ToDictionary(one => one.Key, one => one.Single()))
                : throw new FormatException("The partitions have changed since the preview. Preview the reset again.");
        }
        var now = context.Clients.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return await (
            reset.To switch
            {
                ResetTo.Earliest => planner.SeekAsync(partitions, OffsetSpec.Earliest),
                ResetTo.Latest => planner.SeekAsync(partitions, OffsetSpec.Latest),
                ResetTo.Offset => planner.ClampAsync(partitions.ToDictionary(partition => partition, _ => reset.Number)),
                ResetTo.Shift => planner.ShiftAsync(partitions, committed, reset.Number),
                _ => planner.SeekAsync(partitions, OffsetSpec.ForTimestamp(reset.To == ResetTo.Time ? reset.Number : Math.Max(0, now - reset.Number))),
            }
        );
    }

    public static async Task<HttpAnswer?> DeleteAsync(RouteContext context)
    {
        // The group may have committed offsets for more partitions since the last poll.
        await context.Clients.Watch.RefreshAsync(context.Stop);
        if (await GroupRoutes.FindGroupAsync(context) is not var (view, group))
            return null;
        var (topic, admin) = (context["topic"], context.Clients.Admin);
        var partitions = (await RequireCommittedAsync(context, view, group)).Keys.Where(partition => partition.Topic == topic).ToList();
        if (partitions.Count == 0)
            return ApiResults.Failed(404, $"Group {group.Id} has no committed offsets for {topic}.");
        var outcomes =
            group.Type == "share"
                ? (await admin.DeleteShareGroupOffsetsAsync(group.Id, [topic], cancellationToken: context.Stop)).Values
                : (await admin.DeleteGroupOffsetsAsync(group.Id, partitions, cancellationToken: context.Stop)).Values;
        foreach (var outcome in outcomes)
        {
            if (outcome.Error?.ErrorCode is ErrorCode.GroupSubscribedToTopic or ErrorCode.NonEmptyGroup)
                throw new KafkaException(ErrorCode.NonEmptyGroup, $"Stop the members of {group.Id} first. They still use its offsets for {topic}.");
            _ = outcome.Value;
        }
        await context.Clients.Watch.RefreshAsync(context.Stop);
        return ApiResults.Done(topic);
    }

    private static async Task<IReadOnlyDictionary<TopicPartition, long>> RequireCommittedAsync(RouteContext context, ClusterView view, GroupRow group)
    {
        if (view.Sample.Committed.TryGetValue(group.Id, out var committed))
            return committed;
        // Reports the cause, such as a missing ACL.
        _ = (await GroupRoutes.DescribeGroupAsync(context, group)).Value;
        throw new KafkaException(ErrorCode.CoordinatorNotAvailable, $"The committed offsets of {group.Id} are unavailable. Try again.");
    }
}
