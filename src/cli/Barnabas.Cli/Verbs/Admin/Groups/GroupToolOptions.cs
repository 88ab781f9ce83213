using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>The options and checks shared by kafka-consumer-groups, kafka-share-groups and kafka-streams-groups.</summary>
internal abstract class GroupToolOptions
{
    protected GroupToolOptions(string summary, string kind)
    {
        Parser = new ArgumentParser(summary);
        BootstrapServer = Parser.Value("--bootstrap-server", "REQUIRED: The servers to connect to.", metavar: "HOST:PORT");
        CommandConfig = Parser.Value("--command-config", "Properties of the admin client.", metavar: "FILE");
        Timeout = Parser.Value("--timeout", "The request timeout in milliseconds.", defaultValue: "30000", metavar: "MS");
        Group = Parser.Value("--group", $"The {kind} group; may be repeated if the action accepts several.");
        AllGroups = Parser.Flag("--all-groups", $"All {kind} groups.");
        List = Parser.Flag("--list", "List groups.");
        Describe = Parser.Flag("--describe", "Show offsets and lag of groups, or their members or state.");
        Delete = Parser.Flag("--delete", "Delete groups with their offsets.");
        DeleteOffsets = Parser.Flag("--delete-offsets", "Delete a group's offsets for the specified topics.");
        ResetOffsets = Parser.Flag("--reset-offsets", "Reset the offsets of inactive groups. Use --dry-run to preview and --execute to apply.");
        DryRun = Parser.Flag("--dry-run", "Show what would be done.");
        Execute = Parser.Flag("--execute", "Apply the changes.");
        Members = Parser.Flag("--members", "With --describe: show the members.");
        Offsets = Parser.Flag("--offsets", "With --describe: show offsets and lag. This is the default.");
        State = Parser.OptionalValue(
            "--state",
            "With --describe: show the state. With --list: show states, or list the groups in the named states, such as Empty,Stable."
        );
        Verbose = Parser.Flag("--verbose", "Show additional details.");
    }

    public ArgumentParser Parser { get; }

    public Argument BootstrapServer { get; }

    public Argument CommandConfig { get; }

    public Argument Timeout { get; }

    public Argument DryRun { get; }

    public Argument Execute { get; }

    public Argument Members { get; }

    public Argument Group { get; }

    public Argument AllGroups { get; }

    public Argument Describe { get; }

    public Argument List { get; }

    public Argument Delete { get; }

    public Argument DeleteOffsets { get; }

    public Argument Verbose { get; }

    public Argument ResetOffsets { get; }

    public Argument Offsets { get; }

    public Argument State { get; }

    protected void CheckDescribe(ArgumentSet options)
    {
        RequireGroups(options, Describe);
        if (((Argument[])[Members, Offsets, State]).Count(options.Has) > 1)
            throw new OptionException($"Option {Describe} takes at most one of these options: {Members}, {Offsets}, {State}");
        if (options.HasArgument(State))
            throw new OptionException($"Option {Describe} does not take a value for {State}");
    }

    protected void ForbidDryRunWithExecute(ArgumentSet options)
    {
        if (options.Has(DryRun) && options.Has(Execute))
            throw new OptionException($"Option {ResetOffsets} only accepts one of {Execute} and {DryRun}");
    }

    protected void RequireDryRunOrExecute(ArgumentSet options)
    {
        ForbidDryRunWithExecute(options);
        if (!options.Has(DryRun) && !options.Has(Execute))
            throw new OptionException($"Option {ResetOffsets} takes the option: {Execute} or {DryRun}");
    }

    protected virtual void RequireGroups(ArgumentSet options, Argument action)
    {
        if (!options.Has(Group) && !options.Has(AllGroups))
            throw new OptionException($"Option {action} takes one of these options: {AllGroups}, {Group}");
    }
}
