using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Groups;

namespace Barnabas.Cli.Verbs.Admin.StreamsGroups;

/// <summary>The options of kafka-streams-groups.</summary>
internal sealed class StreamsGroupsOptions : GroupToolOptions
{
    public StreamsGroupsOptions()
        : base("This tool helps to list, or describe streams groups.", "streams")
    {
        InputTopic = Parser.Value(
            "--input-topic",
            "An input topic; may be repeated. With --reset-offsets, use topic:0,1 to select partitions.",
            metavar: "TOPIC"
        );
        AllInputTopics = Parser.Flag("--all-input-topics", "All topics that the group's topology reads.");
        DeleteInternalTopic = Parser.Value(
            "--delete-internal-topic",
            "With --reset-offsets --execute: delete this internal topic; may be repeated.",
            metavar: "VALUE"
        );
        DeleteAllInternalTopics = Parser.Flag(
            "--delete-all-internal-topics",
            "With --delete, or --reset-offsets --execute: delete all internal topics of the group."
        );
        Export = Parser.Flag("--export", "Print the result as CSV.");
        Reset = new ResetScenarios(Parser, Group);
    }

    public Argument InputTopic { get; }

    public Argument AllInputTopics { get; }

    public Argument DeleteInternalTopic { get; }

    public Argument DeleteAllInternalTopics { get; }

    public Argument Export { get; }

    public ResetScenarios Reset { get; }

    /// <summary>Rejects missing or conflicting options.</summary>
    public void Check(ArgumentSet options)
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
        if (((Argument[])[List, Describe, Delete, ResetOffsets, DeleteOffsets]).Count(options.Has) != 1)
            throw new OptionException("Command must include exactly one action: --list, --describe, --delete, --reset-offsets, or --delete-offsets.");
    }

    private void CheckDeleteOffsets(ArgumentSet options)
    {
        if (!options.Has(Group) || (!options.Has(InputTopic) && !options.Has(AllInputTopics)))
            throw new OptionException($"Option {DeleteOffsets} takes the {Group} and one of these options: {AllInputTopics}, {InputTopic}");
        if (options.ValuesOf(Group) is { Count: > 1 } groups)
            throw new OptionException($"Option {DeleteOffsets} supports only one {Group} at a time, but found: [{string.Join(", ", groups)}]");
    }

    private void CheckReset(ArgumentSet options)
    {
        RequireDryRunOrExecute(options);
        RequireGroups(options, ResetOffsets);
        Reset.ForbidMultiple(options);
        foreach (var internalTopics in (Argument[])[DeleteAllInternalTopics, DeleteInternalTopic])
            if (options.Has(internalTopics) && !options.Has(Execute))
                throw new OptionException($"Option {ResetOffsets} takes {Execute} when {internalTopics} is used.");
        if (!options.Has(AllInputTopics) && !options.Has(InputTopic) && !options.Has(Reset.FromFile))
            throw new OptionException("One of the reset scopes should be defined: --all-topics, --topic.");
        Reset.RequireAny(options, ResetOffsets);
    }
}
