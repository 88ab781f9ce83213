using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Cli.Verbs.Admin.Groups;

namespace Barnabas.Cli.Verbs.Admin.ShareGroups;

/// <summary>The options of kafka-share-groups.</summary>
internal sealed class ShareGroupsOptions : GroupToolOptions
{
    public ShareGroupsOptions()
        : base("This tool helps to list, describe, reset and delete share groups.")
    {
        var parser = Parser;
        Group = parser.Value("group", "String: share group", "The share group; with --describe and --delete it may be repeated.");
        AllGroups = parser.Flag("all-groups", "All share groups.");
        Topic = parser.Value("topic", "String: topic", "A topic; may be repeated. With --reset-offsets, use topic:0,1 to select partitions.");
        AllTopics = parser.Flag("all-topics", "With --reset-offsets: all topics for which the group has offsets.");
        List = parser.Flag("list", "List share groups.");
        Describe = parser.Flag("describe", "Show offsets and lag of share groups, or their members or state.");
        Delete = parser.Flag("delete", "Delete share groups.");
        DeleteOffsets = parser.Flag("delete-offsets", "Delete a share group's offsets for the specified topics.");
        ResetOffsets = parser.Flag("reset-offsets", "Reset the offsets of an inactive share group. Use --dry-run to preview and --execute to apply.");
        ToDatetime = parser.Value("to-datetime", "String: datetime", "Reset to a time: YYYY-MM-DDThh:mm:ss.sss.");
        ToEarliest = parser.Flag("to-earliest", "Reset to the earliest offsets.");
        ToLatest = parser.Flag("to-latest", "Reset to the latest offsets.");
        Offsets = parser.Flag("offsets", "With --describe: show offsets and lag. This is the default.");
        State = parser.OptionalValue(
            "state",
            "String",
            "With --describe: show the state. With --list: show states, or list groups in the states named: Empty, Stable, Dead."
        );
        Verbose = parser.Flag("verbose", "With --describe: show more.");
    }

    public override OptionSpec Group { get; }

    public override OptionSpec AllGroups { get; }

    public OptionSpec Topic { get; }

    public OptionSpec AllTopics { get; }

    public OptionSpec List { get; }

    public override OptionSpec Describe { get; }

    public OptionSpec Delete { get; }

    public OptionSpec DeleteOffsets { get; }

    public override OptionSpec ResetOffsets { get; }

    public OptionSpec ToDatetime { get; }

    public OptionSpec ToEarliest { get; }

    public OptionSpec ToLatest { get; }

    public override OptionSpec Offsets { get; }

    public override OptionSpec State { get; }

    public OptionSpec Verbose { get; }

    /// <summary>Rejects missing or conflicting options.</summary>
    public void Check(OptionSet options)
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
        if (((OptionSpec[])[List, Describe, Delete, ResetOffsets, DeleteOffsets]).Count(options.Has) != 1)
            throw new VerbException("Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets.");
    }

    private void CheckReset(OptionSet options)
    {
        RequireDryRunOrExecute(options);
        if (!options.Has(Group))
            throw new VerbException($"Option {ResetOffsets} takes the option: {Group}");
        if (!options.Has(Topic) && !options.Has(AllTopics))
            throw new VerbException($"Option {ResetOffsets} takes one of these options: {AllTopics}, {Topic}");
        OptionSpec[] scenarios = [ToDatetime, ToEarliest, ToLatest];
        if (!scenarios.Any(options.Has))
            throw new VerbException(
                $"Option {ResetOffsets} takes one of these options: {string.Join(", ", scenarios.Select(scenario => scenario.ToString()))}"
            );
        foreach (var scenario in scenarios)
            options.Forbid(scenario, scenarios);
    }
}
