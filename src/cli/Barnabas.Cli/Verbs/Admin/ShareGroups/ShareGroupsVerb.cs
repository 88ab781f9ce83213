using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Groups;
using Barnabas.Client.Admin;
using Barnabas.Operations.Offsets;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.ShareGroups;

/// <summary>kafka-share-groups: manages share groups and their offsets.</summary>
internal sealed class ShareGroupsVerb : Verb
{
    private static readonly string[] States = ["Empty", "Stable", "Dead"];

    private readonly ShareGroupsOptions _all = new();

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.WithJson(_all.List, _all.Describe).ParseOrHelp(arguments);
        context.Listing = options.IsJsonRequested ? new JsonListing() : null;
        _all.Check(options);
        await using var admin = ToolClients.Admin(context, options, _all.BootstrapServer, _all.CommandConfig);
        var timeout = options.MillisecondsOf(_all.Timeout);
        var groups = new GroupLister(context, admin, _all, options, "share");
        try
        {
            if (options.Has(_all.List))
                await groups.PrintAsync(GroupLister.ParseStates(_all, options, States));
            else if (options.Has(_all.Describe))
                await new ShareGroupDescriber(context, admin, _all, options).RunAsync(await groups.SelectedIdsAsync());
            else if (options.Has(_all.Delete))
                return await DeleteAsync(context, admin, groups, timeout);
            else if (options.Has(_all.ResetOffsets))
                await ResetAsync(context, admin, options, timeout);
            else
                return await DeleteOffsetsAsync(context, admin, options, timeout);
            return 0;
        }
        catch (Exception error) when (error is KafkaException or TimeoutException)
        {
            context.Out.WriteLine($"\nError: Executing share group command failed due to {error.Message}");
            context.WriteHintFor(error);
            return 1;
        }
    }

    private static async Task<int> DeleteAsync(VerbContext context, AdminClient admin, GroupLister groups, TimeSpan timeout)
    {
        var listings = (await groups.ListAsync([])).ToDictionary(group => group.GroupId, StringComparer.Ordinal);
        var failed = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var group in (await groups.SelectedIdsAsync()).Distinct())
        {
            if (!listings.TryGetValue(group, out var listing))
                failed[group] = $"java.lang.IllegalArgumentException: Group '{group}' is not a share group.";
            else if (listing.State is not (null or "Empty"))
                failed[group] = $"org.apache.kafka.common.errors.GroupNotEmptyException: Share group '{group}' is not EMPTY.";
        }

        var deletable = (await groups.SelectedIdsAsync()).Distinct().Where(group => !failed.ContainsKey(group)).ToList();
        var deleted = new List<string>();
        foreach (
            var (group, outcome) in deletable.Count == 0
                ? new Dictionary<string, Outcome<Done>>()
                : await admin.DeleteGroupsAsync(deletable, timeout, context.Stop)
        )
        {
            if (outcome.Error is { } error)
                failed[group] = JavaErrors.Describe(error);
            else
                deleted.Add($"'{group}'");
        }

        if (failed.Count == 0)
        {
            context.Out.WriteLine($"Deletion of requested share groups ({string.Join(", ", deleted)}) was successful.");
            return 0;
        }

        context.Out.WriteLine("\nError: Deletion of some share groups failed:");
        foreach (var (group, error) in failed)
            context.Out.WriteLine($"* Group '{group}' could not be deleted due to: {error}");
        if (deleted.Count > 0)
            context.Out.WriteLine($"\nThese share groups were deleted successfully: {string.Join(", ", deleted)}");
        return 1;
    }

    private async Task<int> DeleteOffsetsAsync(VerbContext context, AdminClient admin, ArgumentSet options, TimeSpan timeout)
    {
        IReadOnlyDictionary<string, Outcome<Done>> outcomes;
        try
        {
            outcomes = await admin.DeleteShareGroupOffsetsAsync(options.Required(_all.Group), options.ValuesOf(_all.Topic), timeout, context.Stop);
        }
        catch (KafkaException error)
        {
            context.Out.WriteLine($"\nError: {error.Message}");
            outcomes = options.ValuesOf(_all.Topic).Distinct().ToDictionary(topic => topic, _ => new Outcome<Done>(error));
        }

        int[] widths = [outcomes.Keys.Select(topic => topic.Length).Append(15).Max(), 0];
        context.Out.WriteLine();
        context.Out.WriteLine(Columns.Line(widths, ["TOPIC", "STATUS"]));
        foreach (var (topic, outcome) in outcomes.OrderBy(outcome => outcome.Key, StringComparer.Ordinal))
            context.Out.WriteLine(Columns.Line(widths, [topic, outcome.Error is { } error ? $"Error: {error.Message}" : "Successful"]));
        return outcomes.Values.All(outcome => outcome.IsSuccess) ? 0 : 1;
    }

    private async Task ResetAsync(VerbContext context, AdminClient admin, ArgumentSet options, TimeSpan timeout)
    {
        var group = options.Required(_all.Group);
        var described = (await admin.DescribeShareGroupsAsync([group], timeout: timeout, cancellationToken: context.Stop))[group];
        if (described.Error is null ? described.Value.State is not ("Empty" or "Dead") : described.Error.ErrorCode != ErrorCode.GroupIdNotFound)
            throw new VerbException(described.Error?.Message ?? $"Share group '{group}' is not empty.");

        var planner = new OffsetPlanner(admin, timeout, context.Stop);
        var everything = new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [group] = null };
        var partitions = options.Has(_all.Topic)
            ? await TopicPartitions.ResolveAsync(admin, options.ValuesOf(_all.Topic), timeout, context.Stop)
            : await planner.ExpandToTopicsAsync([.. (await admin.ListShareGroupOffsetsAsync(everything, timeout, context.Stop))[group].Value.Keys]);
        await TopicPartitions.RequireAsync(admin, partitions, timeout, context.Stop);
        var spec =
            options.Has(_all.ToEarliest) ? OffsetSpec.Earliest
            : options.Has(_all.ToLatest) ? OffsetSpec.Latest
            : OffsetSpec.ForTimestamp(ResetTimes.ParseDateTime(options.Required(_all.ToDatetime)));
        var (offsets, _) = await planner.SeekAsync(partitions, spec);
        if (options.Has(_all.Execute) && offsets.Count > 0)
        {
            foreach (var outcome in (await admin.AlterShareGroupOffsetsAsync(group, offsets, timeout, context.Stop)).Values)
                _ = outcome.Value;
        }

        GroupOffsets.Print(context.Out, new(StringComparer.Ordinal) { [group] = offsets }, minGroupWidth: group.Length);
    }
}
