using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>Computes the target offsets of --reset-offsets for consumer and streams groups.</summary>
internal sealed class OffsetPlanner(VerbContext context, AdminClient admin, ResetScenarios all, ArgumentSet options, TimeSpan timeout)
{
    /// <summary>Reads the group's target offsets from the --from-file CSV.</summary>
    public async Task<Dictionary<TopicPartition, long>> FromFileAsync(string group)
    {
        var plan = ResetPlan.Read(options.Required(all.FromFile), options.ValuesOf(all.Group) is [var only] ? only : null);
        if (!plan.TryGetValue(group, out var targetOffsets))
        {
            context.Out.WriteLine($"\nError: No reset plan for group {group} found");
            return [];
        }

        await TopicPartitions.RequireAsync(admin, targetOffsets.Keys, timeout, context.Stop);
        return await CheckRangeAsync(targetOffsets);
    }

    /// <summary>Computes the target offsets for the selected reset scenario.</summary>
    /// <param name="partitions">The partitions to reset.</param>
    /// <param name="committed">The group's committed offsets.</param>
    public async Task<Dictionary<TopicPartition, long>> PlanAsync(List<TopicPartition> partitions, Dictionary<TopicPartition, long> committed)
    {
        await TopicPartitions.RequireAsync(admin, partitions, timeout, context.Stop);
        if (options.Has(all.ToOffset))
            return await CheckRangeAsync(partitions.ToDictionary(partition => partition, _ => options.LongOf(all.ToOffset)));
        if (options.Has(all.ToEarliest))
            return await ListAsync(partitions, OffsetSpec.Earliest);
        if (options.Has(all.ToLatest))
            return await ListAsync(partitions, OffsetSpec.Latest);
        if (options.Has(all.ShiftBy))
            return await CheckRangeAsync(
                partitions.ToDictionary(
                    partition => partition,
                    partition =>
                        committed.TryGetValue(partition, out var offset)
                            ? offset + options.LongOf(all.ShiftBy)
                            : throw new VerbException($"Cannot shift offset for partition {partition} since there is no current committed offset")
                )
            );
        if (options.Has(all.ToCurrent))
            return await ToCurrentAsync(partitions, committed);
        var timestamp = options.Has(all.ToDatetime)
            ? ResetTimes.ParseDateTime(options.Required(all.ToDatetime))
            : ResetTimes.Before(context.Time.GetUtcNow(), options.Required(all.ByDuration));
        return await AtTimeAsync(partitions, timestamp);
    }

    private Task<Dictionary<TopicPartition, long>> ListAsync(IReadOnlyCollection<TopicPartition> partitions, OffsetSpec spec) =>
        GroupOffsets.ListAsync(context, admin, partitions, spec, timeout);

    private async Task<Dictionary<TopicPartition, long>> AtTimeAsync(List<TopicPartition> partitions, long timestamp)
    {
        var found = await ListAsync(partitions, OffsetSpec.ForTimestamp(timestamp));
        var missing = found.Where(pair => pair.Value < 0).Select(pair => pair.Key).ToList();
        foreach (var partition in missing)
            context.Out.WriteLine($"\nWarn: Partition {partition.Partition} from topic {partition.Topic} is empty. Falling back to latest known offset.");
        foreach (var (partition, end) in await ListAsync(missing, OffsetSpec.Latest))
            found[partition] = end;
        return found;
    }

    private async Task<Dictionary<TopicPartition, long>> ToCurrentAsync(List<TopicPartition> partitions, Dictionary<TopicPartition, long> committed)
    {
        var result = partitions.Where(committed.ContainsKey).ToDictionary(partition => partition, partition => committed[partition]);
        foreach (var (partition, end) in await ListAsync(partitions.Where(partition => !committed.ContainsKey(partition)).ToList(), OffsetSpec.Latest))
            result[partition] = end;
        return result;
    }

    private async Task<Dictionary<TopicPartition, long>> CheckRangeAsync(Dictionary<TopicPartition, long> targetOffsets)
    {
        var first = await ListAsync(targetOffsets.Keys, OffsetSpec.Earliest);
        var end = await ListAsync(targetOffsets.Keys, OffsetSpec.Latest);
        foreach (var (partition, offset) in targetOffsets.ToList())
        {
            if (offset > end[partition])
                Warn(partition, offset, "higher than latest", targetOffsets[partition] = end[partition]);
            else if (offset < first[partition])
                Warn(partition, offset, "lower than earliest", targetOffsets[partition] = first[partition]);
        }

        return targetOffsets;
    }

    private void Warn(TopicPartition partition, long offset, string comparison, long adjusted) =>
        context.Error.WriteLine($"WARN New offset ({offset}) is {comparison} offset for topic partition {partition}. Value will be set to {adjusted}");
}
