using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Cli.Verbs.Admin.Groups;

namespace Barnabas.Cli.Verbs.Admin.ConsumerGroups;

/// <summary>The options of kafka-consumer-groups.</summary>
internal sealed class ConsumerGroupsOptions : GroupToolOptions
{
    public ConsumerGroupsOptions()
        : base("Lists, describes and deletes consumer groups, and sets and deletes their offsets.")
    {
        var parser = Parser;
        Group = parser.Value("group", "String: consumer group", "The group; may be repeated.");
        AllGroups = parser.Flag("all-groups", "All groups.");
        Topic = parser.Value("topic", "String: topic", "A topic, or some of its partitions as topic:0,1; may be repeated.");
        AllTopics = parser.Flag("all-topics", "All topics for which the group has committed offsets.");
        List = parser.Flag("list", "List groups.");
        Describe = parser.Flag("describe", "Show offsets and lag of groups, or their members or state.");
        Delete = parser.Flag("delete", "Delete groups.");
        DeleteOffsets = parser.Flag("delete-offsets", "Delete offsets of a group.");
        ResetOffsets = parser.Flag("reset-offsets", "Reset the offsets of inactive groups. Use --dry-run to preview and --execute to apply.");
        ValidateRegex = parser.Value("validate-regex", "String: regex", "Check whether a regular expression is valid for the consumer protocol.");
        Export = parser.Flag("export", "Print the result as CSV.");
        Reset = new ResetScenarios(parser, Group);
        Offsets = parser.Flag("offsets", "With --describe: show offsets and lag. This is the default.");
        State = parser.OptionalValue("state", "String", "With --describe: show the state. With --list: show states, or list groups in the states named.");
        Type = parser.OptionalValue("type", "String", "With --list: show types, or list groups of the types named.");
        Verbose = parser.Flag("verbose", "Show additional details.");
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

    public OptionSpec ValidateRegex { get; }

    public OptionSpec Export { get; }

    public override OptionSpec Offsets { get; }

    public override OptionSpec State { get; }

    public OptionSpec Type { get; }

    public OptionSpec Verbose { get; }

    public ResetScenarios Reset { get; }

    /// <summary>Rejects missing or conflicting options.</summary>
    public void Check(OptionSet options, TextWriter error)
    {
        options.Require(BootstrapServer);
        if (options.Has(Describe))
            CheckDescribe(options);
        if (options.Has(Delete))
        {
            RequireGroups(options, Delete);
            if (options.Has(Topic))
                throw new VerbException("The consumer does not support topic-specific offset deletion from a consumer group.");
        }

        if (options.Has(DeleteOffsets) && (!options.Has(Group) || !options.Has(Topic)))
            throw new VerbException($"Option {DeleteOffsets} takes the following options: {Topic}, {Group}");
        if (options.Has(ResetOffsets))
            CheckReset(options, error);
        options.Forbid(Group, AllGroups, List);
        options.Forbid(Topic, List, Describe);
        if (((OptionSpec[])[List, Describe, Delete, ResetOffsets, DeleteOffsets, ValidateRegex]).Count(options.Has) != 1)
            throw new VerbException(
                "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets, --validate-regex"
            );
    }

    private void CheckReset(OptionSet options, TextWriter error)
    {
        ForbidDryRunWithExecute(options);
        if (!options.Has(DryRun) && !options.Has(Execute))
            error.WriteLine(
                "WARN: No action will be performed as the --execute option is missing. "
                    + "In version 5.0, this command will require either --dry-run or --execute to be specified. "
                    + "You should add the --dry-run option explicitly if you are scripting this command and want to keep the current default "
                    + "behavior without prompting."
            );
        RequireGroups(options, ResetOffsets);
        Reset.ForbidMultiple(options);
        // Kafka accepts both options and resets all topics.
        options.Forbid(AllTopics, Topic);
        if (!options.Has(AllTopics) && !options.Has(Topic) && !options.Has(Reset.FromFile))
            throw new VerbException("One of the reset scopes should be defined: --all-topics, --topic.");
        Reset.RequireAny(options, ResetOffsets);
    }

    // Kafka's consumer group tool lists the two options in the opposite order.
    protected override void RequireGroups(OptionSet options, OptionSpec action)
    {
        if (!options.Has(Group) && !options.Has(AllGroups))
            throw new VerbException($"Option {action} takes one of these options: {Group}, {AllGroups}");
    }
}
