using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;
using Barnabas.Operations.Offsets;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>Plans the scenario that the options of --reset-offsets select for a consumer or streams group, and prints Kafka's warnings.</summary>
internal sealed class ResetCommand(VerbContext context, AdminClient admin, ResetScenarios all, ArgumentSet options, TimeSpan timeout)
{
    private readonly OffsetPlanner _planner = new(admin, timeout, context.Stop);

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
        return Report(await _planner.ClampAsync(targetOffsets));
    }

    /// <summary>Plans all partitions of the group's topics. A scenario that is relative to the committed offsets covers only the partitions with one.</summary>
    /// <param name="partitions">The partitions with a committed offset in the topics to reset.</param>
    /// <param name="committed">The group's committed offsets.</param>
    public async Task<Dictionary<TopicPartition, long>> PlanTopicsAsync(List<TopicPartition> partitions, Dictionary<TopicPartition, long> committed) =>
        await PlanAsync(options.Has(all.ShiftBy) || options.Has(all.ToCurrent) ? partitions : await _planner.ExpandToTopicsAsync(partitions), committed);

    /// <param name="partitions">The partitions to reset.</param>
    /// <param name="committed">The group's committed offsets.</param>
    public async Task<Dictionary<TopicPartition, long>> PlanAsync(List<TopicPartition> partitions, Dictionary<TopicPartition, long> committed)
    {
        await TopicPartitions.RequireAsync(admin, partitions, timeout, context.Stop);
        try
        {
            return Report(
                await (
                    options.Has(all.ToOffset) ? _planner.ClampAsync(partitions.ToDictionary(partition => partition, _ => options.LongOf(all.ToOffset)))
                    : options.Has(all.ShiftBy) ? _planner.ShiftAsync(partitions, committed, options.LongOf(all.ShiftBy))
                    : options.Has(all.ToCurrent) ? _planner.KeepAsync(partitions, committed)
                    : _planner.SeekAsync(partitions, ReadSpec())
                )
            );
        }
        catch (FormatException error)
        {
            throw new VerbException(error.Message);
        }
    }

    private OffsetSpec ReadSpec() =>
        options.Has(all.ToEarliest) ? OffsetSpec.Earliest
        : options.Has(all.ToLatest) ? OffsetSpec.Latest
        : options.Has(all.ToDatetime) ? OffsetSpec.ForTimestamp(ResetTimes.ParseDateTime(options.Required(all.ToDatetime)))
        : OffsetSpec.ForTimestamp(ResetTimes.Before(context.Time.GetUtcNow(), options.Required(all.ByDuration)));

    private Dictionary<TopicPartition, long> Report(OffsetPlan plan)
    {
        foreach (var (partition, requested) in plan.Adjusted)
        {
            var offset = plan.Offsets[partition];
            var comparison = requested > offset ? "higher than latest" : "lower than earliest";
            if (requested is null)
                context.Out.WriteLine($"\nWarn: Partition {partition.Partition} from topic {partition.Topic} is empty. Falling back to latest known offset.");
            else
                context.Error.WriteLine($"WARN New offset ({requested}) is {comparison} offset for topic partition {partition}. Value will be set to {offset}");
        }
        return plan.Offsets;
    }
}
