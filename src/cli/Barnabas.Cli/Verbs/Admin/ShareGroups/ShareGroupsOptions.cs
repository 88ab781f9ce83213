using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Groups;

namespace Barnabas.Cli.Verbs.Admin.ShareGroups;

/// <summary>The options of kafka-share-groups.</summary>
internal sealed class ShareGroupsOptions : GroupToolOptions
{
    public ShareGroupsOptions()
        : base("This tool helps to list, describe, reset and delete share groups.", "share")
    {
        Topic = Parser.Value("--topic", "A topic; may be repeated. With --reset-offsets, use topic:0,1 to select partitions.");
        AllTopics = Parser.Flag("--all-topics", "With --reset-offsets: all topics for which the group has offsets.");
        ToDatetime = Parser.Value("--to-datetime", "Reset to a time: YYYY-MM-DDThh:mm:ss.sss.", metavar: "TIME");
        ToEarliest = Parser.Flag("--to-earliest", "Reset to the earliest offsets.");
        ToLatest = Parser.Flag("--to-latest", "Reset to the latest offsets.");
    }

    public Argument Topic { get; }

    public Argument AllTopics { get; }

    public Argument ToDatetime { get; }

    public Argument ToEarliest { get; }

    public Argument ToLatest { get; }

    /// <summary>Rejects missing or conflicting options.</summary>
    public void Check(ArgumentSet options)
    {
        options.Require(BootstrapServer);
        if (options.Has(Describe))
            CheckDescribe(options);
        if (options.Has(Delete))
        {
            if (options.Has(Group) == options.Has(AllGroups))
                throw new VerbException(
                    options.Has(Group)
                        ? $"Option {Delete} takes either {Group} or {AllGroups}, not both."
                        : $"Option {Delete} takes the options {Group} or {AllGroups}"
                );
            if (options.Has(Topic))
                throw new VerbException($"Option {Delete} does not take the option: {Topic}");
        }

        if (options.Has(DeleteOffsets) && !(options.Has(Group) && options.Has(Topic)))
            throw new VerbException($"Option {DeleteOffsets} takes the following options: {Group}, {Topic}");
        if (options.Has(ResetOffsets))
            CheckReset(options);
        options.Forbid(Group, AllGroups, List);
        options.Forbid(Topic, List, Describe);
        if (((Argument[])[List, Describe, Delete, ResetOffsets, DeleteOffsets]).Count(options.Has) != 1)
            throw new VerbException("Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets.");
    }

    private void CheckReset(ArgumentSet options)
    {
        RequireDryRunOrExecute(options);
        if (!options.Has(Group))
            throw new VerbException($"Option {ResetOffsets} takes the option: {Group}");
        if (!options.Has(Topic) && !options.Has(AllTopics))
            throw new VerbException($"Option {ResetOffsets} takes one of these options: {AllTopics}, {Topic}");
        Argument[] scenarios = [ToDatetime, ToEarliest, ToLatest];
        if (!scenarios.Any(options.Has))
            throw new VerbException(
                $"Option {ResetOffsets} takes one of these options: {string.Join(", ", scenarios.Select(scenario => scenario.ToString()))}"
            );
        foreach (var scenario in scenarios)
            options.Forbid(scenario, scenarios);
    }
}
