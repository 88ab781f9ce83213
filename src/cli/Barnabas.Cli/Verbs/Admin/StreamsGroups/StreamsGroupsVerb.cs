using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Groups;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.StreamsGroups;

/// <summary>kafka-streams-groups: manages streams groups and their offsets.</summary>
internal sealed class StreamsGroupsVerb : Verb
{
    private static readonly string[] States = ["Assigning", "Empty", "Stable", "Reconciling", "Dead", "NotReady"];

    private readonly StreamsGroupsOptions _all = new();

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.WithJson(_all.List, _all.Describe).ParseOrHelp(arguments);
        context.Listing = options.IsJsonRequested ? new JsonListing() : null;
        _all.Check(options);
        var states = options.Has(_all.List) ? GroupLister.ParseStates(_all, options, States) : [];
        await using var admin = ToolClients.Admin(context, options, _all.BootstrapServer, _all.CommandConfig);
        var timeout = options.MillisecondsOf(_all.Timeout);
        var groups = new GroupLister(context, admin, _all, options, "streams");
        try
        {
            if (options.Has(_all.List))
                await groups.PrintAsync(states);
            else if (options.Has(_all.Describe))
                await new StreamsGroupDescriber(context, admin, _all, options).RunAsync(await groups.SelectedIdsAsync());
            else if (options.Has(_all.Delete))
                await new StreamsGroupDeleter(context, admin, timeout).RunAsync(await groups.SelectedIdsAsync(), options.Has(_all.DeleteAllInternalTopics));
            else if (options.Has(_all.ResetOffsets))
                await new StreamsOffsetResetter(context, admin, _all, options).RunAsync(await groups.SelectedIdsAsync());
            else
                await new StreamsOffsetDeleter(context, admin, _all, options).RunAsync();
            return 0;
        }
        catch (Exception error) when (error is KafkaException or TimeoutException)
        {
            context.Out.WriteLine(
                $"\nError: Executing streams group command failed due to {(error is KafkaException kafka ? JavaErrors.Describe(kafka) : error.Message)}"
            );
            context.WriteHintFor(error);
            return 1;
        }
    }
}
