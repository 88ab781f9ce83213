using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Admin;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>Lists the groups of one type for kafka-share-groups and kafka-streams-groups.</summary>
internal sealed class GroupLister(VerbContext context, AdminClient admin, GroupToolOptions all, ArgumentSet options, string groupType)
{
    public Task<IReadOnlyList<GroupListing>> ListAsync(IReadOnlyCollection<string> states) =>
        admin.ListGroupsAsync(states, [groupType], options.MillisecondsOf(all.Timeout), context.Stop);

    /// <summary>Returns the ids of the groups that --group or --all-groups selects.</summary>
    public async Task<IReadOnlyList<string>> SelectedIdsAsync() =>
        options.Has(all.AllGroups) ? [.. (await ListAsync([])).Select(group => group.GroupId)] : options.ValuesOf(all.Group);

    public static List<string> ParseStates(GroupToolOptions all, ArgumentSet options, string[] validStates)
    {
        if (!options.HasArgument(all.State))
            return [];
        var text = options.Required(all.State);
        return text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(name =>
                validStates.FirstOrDefault(state => state.Equals(name, StringComparison.OrdinalIgnoreCase))
                ?? throw new OptionException($"Invalid state list '{text}'. Valid states are: {string.Join(", ", validStates)}")
            )
            .ToList();
    }

    public async Task PrintAsync(List<string> states)
    {
        var groups = await ListAsync(states);
        if (context.Listing is { } listing)
        {
            foreach (var group in groups)
                listing.Add(["GROUP", "STATE"], [group.GroupId, group.State ?? "Unknown"]);
            return;
        }

        if (!options.Has(all.State))
        {
            foreach (var group in groups)
                context.Out.WriteLine(group.GroupId);
            return;
        }

        int[] widths = [groups.Select(group => group.GroupId.Length).Append(15).Max(), 0];
        context.Out.WriteLine(Columns.Line(widths, ["GROUP", "STATE"]));
        foreach (var group in groups)
            context.Out.WriteLine(Columns.Line(widths, [group.GroupId, group.State ?? "Unknown"]));
    }
}
