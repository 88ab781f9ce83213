using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.ConsumerGroups;
using Barnabas.Client.Admin;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>kafka-groups: lists groups of all types.</summary>
internal sealed class GroupsVerb : Verb
{
    private static readonly string[] Types = ["classic", "consumer", "share", "streams"];

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Lists groups of all types.");
        var server = parser.Value("--bootstrap-server", "REQUIRED: The servers to connect to.", required: true, metavar: "HOST:PORT");
        var config = parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        var list = parser.Flag("--list", "List groups.");
        var type = parser.Value("--group-type", "Groups of this type only: classic, consumer, share or streams.");
        var protocol = parser.Value("--protocol", "Groups of this protocol only.");
        var consumer = parser.Flag("--consumer", "Consumer groups only.");
        var share = parser.Flag("--share", "Share groups only.");
        var streams = parser.Flag("--streams", "Streams groups only.");
        var options = parser.WithJson(list).Parse(arguments);
        context.Listing = options.IsJsonRequested ? new JsonListing() : null;
        if (!options.Has(list))
            throw new VerbException("Command must include exactly one action: --list.");
        if (options.Has(type) && !Types.Contains(options.Required(type), StringComparer.OrdinalIgnoreCase))
            throw new VerbException($"--group-type must be a valid group type: {string.Join(", ", Types)}.");
        foreach (var shortcut in (Argument[])[consumer, share, streams])
            options.Forbid(shortcut, type, protocol, consumer, share, streams);
        await using var admin = ToolClients.Admin(context, options, server, config);
        var groups = await admin.ListGroupsAsync([], [], cancellationToken: context.Stop);
        var shown = groups.Where(group => Matches(group, options, type, protocol, consumer, share, streams)).ToList();
        Print(context, shown.ConvertAll(group => (string[])[group.GroupId, ConsumerGroupsVerb.Capitalized(group.Type), group.ProtocolType]));
        return 0;
    }

    /// <summary>Prints a table with equal-width columns. Data rows have one more trailing space than the header.</summary>
    private static void Print(VerbContext context, List<string[]> rows)
    {
        string[] header = ["GROUP", "TYPE", "PROTOCOL"];
        var width = rows.SelectMany(row => row).Select(cell => cell.Length).Append(20).Max();
        int[] widths = [width, width, width];
        if (context.Listing is null)
            context.Out.WriteLine(Columns.Line(widths, header));
        foreach (var row in rows)
        {
            if (context.Listing is { } listing)
                listing.Add(header, row);
            else
                context.Out.WriteLine(Columns.Line(widths, row) + " ");
        }
    }

    private static bool Matches(GroupListing group, ArgumentSet options, Argument type, Argument protocol, Argument consumer, Argument share, Argument streams)
    {
        var name = (group.Type ?? "").ToLowerInvariant();
        if (options.Has(consumer))
            return name == "consumer" || name == "classic" && group.ProtocolType is "consumer" or "";
        if (options.Has(share))
            return name == "share";
        if (options.Has(streams))
            return name == "streams";
        return (!options.Has(type) || name.Equals(options.ValueOf(type), StringComparison.OrdinalIgnoreCase))
            && (!options.Has(protocol) || group.ProtocolType == options.ValueOf(protocol));
    }
}
