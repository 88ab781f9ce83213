using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Groups;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.ConsumerGroups;

/// <summary>kafka-consumer-groups --reset-offsets.</summary>
internal sealed class OffsetResetter(VerbContext context, AdminClient admin, ConsumerGroupsOptions all, ArgumentSet options)
{
    private readonly TimeSpan _timeout = options.MillisecondsOf(all.Timeout);

    public async Task RunAsync(IReadOnlyList<string> groups)
    {
        var result = new SortedDictionary<string, Dictionary<TopicPartition, long>>(StringComparer.Ordinal);
        foreach (var group in groups)
        {
            var state = await StateAsync(group);
            if (state is not ("Empty" or "Dead"))
            {
                context.Out.WriteLine($"\nError: Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}.");
                result[group] = [];
                continue;
            }

            var offsets = await PlanAsync(group);
            if (options.Has(all.Execute))
                await GroupOffsets.CommitAsync(context, admin, group, offsets, _timeout);
            result[group] = offsets;
        }

        if (options.Has(all.Export))
            GroupOffsets.Export(context.Out, result, isSingle: options.ValuesOf(all.Group).Count == 1);
        else
            GroupOffsets.Print(context.Out, result);
    }

    private async Task<string> StateAsync(string group)
    {
        var outcome = (await admin.DescribeConsumerGroupsAsync([group], timeout: _timeout, cancellationToken: context.Stop))[group];
        return outcome.Error is { ErrorCode: ErrorCode.GroupIdNotFound } ? "Dead" : outcome.Value.State;
    }

    private async Task<Dictionary<TopicPartition, long>> PlanAsync(string group)
    {
        var planner = new ResetCommand(context, admin, all.Reset, options, _timeout);
        if (options.Has(all.Reset.FromFile))
            return await planner.FromFileAsync(group);
        var committed = await GroupOffsets.CommittedAsync(context, admin, group, _timeout);
        return options.Has(all.AllTopics)
            ? await planner.PlanTopicsAsync([.. committed.Keys], committed)
            : await planner.PlanAsync(await TopicPartitions.ResolveAsync(admin, options.ValuesOf(all.Topic), _timeout, context.Stop), committed);
    }
}
