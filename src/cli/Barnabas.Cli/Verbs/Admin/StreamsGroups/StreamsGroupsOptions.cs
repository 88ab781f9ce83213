using Barnabas.Cli.Framework.Options;
using Barnabas.Cli.Verbs.Admin.Groups;

namespace Barnabas.Cli.Verbs.Admin.StreamsGroups;

/// <summary>The options of kafka-streams-groups.</summary>
internal sealed class StreamsGroupsOptions : GroupToolOptions
{
    public StreamsGroupsOptions()
        : base("This tool helps to list, or describe streams groups.")
    {
        var parser = Parser;
        Group = parser.Value("group", "String: streams group", "The streams group; may be repeated.");
        AllGroups = parser.Flag("all-groups", "All streams groups.");
        InputTopic = parser.Value("input-topic", "String: topic", "An input topic; may be repeated. With --reset-offsets, use topic:0,1 to select partitions.");
        AllInputTopics = parser.Flag("all-input-topics", "All topics that the group's topology reads.");
        List = parser.Flag("list", "List streams groups.");
        Describe = parser.Flag("describe", "Show lag of streams groups, or their members or state.");
        Delete = parser.Flag("delete", "Delete streams groups with their offsets.");
        DeleteOffsets = parser.Flag("delete-offsets", "Delete offsets of a streams group.");
        ResetOffsets = parser.Flag("reset-offsets", "Reset the offsets of inactive streams groups. Use --dry-run to preview and --execute to apply.");
        DeleteInternalTopic = parser.Value("delete-internal-topic", "String", "With --reset-offsets --execute: delete this internal topic; may be repeated.");
        DeleteAllInternalTopics = parser.Flag(
            "delete-all-internal-topics",
            "With --delete, or --reset-offsets --execute: delete all internal topics of the group."
        );
        Export = parser.Flag("export", "Print the result as CSV.");
        Reset = new ResetScenarios(parser, Group);
        Offsets = parser.Flag("offsets", "With --describe: show lag. This is the default.");
        State = parser.OptionalValue(
            "state",
            "String",
            "With --describe: show the state. With --list: show states, or list groups in the states named: "
                + "Assigning, Empty, Stable, Reconciling, Dead, NotReady."
        );
        Verbose = parser.Flag("verbose", "With --describe: show more.");
    }

    public override OptionSpec Group { get; }

    public override OptionSpec AllGroups { get; }

    public OptionSpec InputTopic { get; }

    public OptionSpec AllInputTopics { get; }

    public OptionSpec List { get; }

    public override OptionSpec Describe { get; }

    public OptionSpec Delete { get; }

    public OptionSpec DeleteOffsets { get; }

    public override OptionSpec ResetOffsets { get; }

    public OptionSpec DeleteInternalTopic { get; }

    public OptionSpec DeleteAllInternalTopics { get; }

    public OptionSpec Export { get; }

    public ResetScenarios Reset { get; }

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
            RequireGroups(options, Delete);
            if (options.Has(InputTopic) || options.Has(AllInputTopics))
                throw new OptionException("Kafka Streams does not support topic-specific offset deletion from a streams group.");
        }

        if (options.Has(DeleteOffsets))
            CheckDeleteOffsets(options);
        if (options.Has(ResetOffsets))
            CheckReset(options);
        if ((options.Has(DryRun) || options.Has(Execute)) && !options.Has(ResetOffsets))
            throw new OptionException($"Only Option {ResetOffsets} accepts {Execute} or {DryRun}");
        options.Forbid(List, Group, AllGroups, InputTopic);
        options.Forbid(Group, AllGroups);
        options.Forbid(InputTopic, List, Describe, AllInputTopics);
        if (((OptionSpec[])[List, Describe, Delete, ResetOffsets, DeleteOffsets]).Count(options.Has) != 1)
            throw new OptionException("Command must include exactly one action: --list, --describe, --delete, --reset-offsets, or --delete-offsets.");
    }

    private void CheckDeleteOffsets(OptionSet options)
    {
        if (!options.Has(Group) || (!options.Has(InputTopic) && !options.Has(AllInputTopics)))
            throw new OptionException($"Option {DeleteOffsets} takes the {Group} and one of these options: {AllInputTopics}, {InputTopic}");
        if (options.ValuesOf(Group) is { Count: > 1 } groups)
            throw new OptionException($"Option {DeleteOffsets} supports only one {Group} at a time, but found: [{string.Join(", ", groups)}]");
    }

    private void CheckReset(OptionSet options)
    {
        RequireDryRunOrExecute(options);
        RequireGroups(options, ResetOffsets);
        Reset.ForbidMultiple(options);
        foreach (var internalTopics in (OptionSpec[])[DeleteAllInternalTopics, DeleteInternalTopic])
            if (options.Has(internalTopics) && !options.Has(Execute))
                throw new OptionException($"Option {ResetOffsets} takes {Execute} when {internalTopics} is used.");
        if (!options.Has(AllInputTopics) && !options.Has(InputTopic) && !options.Has(Reset.FromFile))
            throw new OptionException("One of the reset scopes should be defined: --all-topics, --topic.");
        Reset.RequireAny(options, ResetOffsets);
    }
}
