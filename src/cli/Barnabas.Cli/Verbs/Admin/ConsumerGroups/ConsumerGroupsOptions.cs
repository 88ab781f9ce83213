using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Groups;

namespace Barnabas.Cli.Verbs.Admin.ConsumerGroups;

/// <summary>The options of kafka-consumer-groups.</summary>
internal sealed class ConsumerGroupsOptions : GroupToolOptions
{
    public ConsumerGroupsOptions()
        : base("Lists, describes and deletes consumer groups, and sets and deletes their offsets.", "consumer")
    {
        Topic = Parser.Value("--topic", "A topic, or some of its partitions as topic:0,1; may be repeated.");
        AllTopics = Parser.Flag("--all-topics", "All topics for which the group has committed offsets.");
        ValidateRegex = Parser.Value("--validate-regex", "Check whether a regular expression is valid for the consumer protocol.", metavar: "REGEX");
        Export = Parser.Flag("--export", "Print the result as CSV.");
        Reset = new ResetScenarios(Parser, Group);
        Type = Parser.OptionalValue("--type", "With --list: show types, or list groups of the types named.");
    }

    public Argument Topic { get; }

    public Argument AllTopics { get; }

    public Argument ValidateRegex { get; }

    public Argument Export { get; }

    public Argument Type { get; }

    public ResetScenarios Reset { get; }

    /// <summary>Rejects missing or conflicting options.</summary>
    public void Check(ArgumentSet options, TextWriter error)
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
        if (((Argument[])[List, Describe, Delete, ResetOffsets, DeleteOffsets, ValidateRegex]).Count(options.Has) != 1)
            throw new VerbException(
                "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets, --validate-regex"
            );
    }

    private void CheckReset(ArgumentSet options, TextWriter error)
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
    protected override void RequireGroups(ArgumentSet options, Argument action)
    {
        if (!options.Has(Group) && !options.Has(AllGroups))
            throw new VerbException($"Option {action} takes one of these options: {Group}, {AllGroups}");
    }
}
