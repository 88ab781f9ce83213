using Barnabas.Cli.Framework.Options;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>The options and checks shared by kafka-consumer-groups, kafka-share-groups and kafka-streams-groups.</summary>
internal abstract class GroupToolOptions
{
    protected GroupToolOptions(string summary)
    {
        Parser = new OptionParser(summary);
        BootstrapServer = Parser.Value("bootstrap-server", "String: server to connect to", "REQUIRED: The servers to connect to.");
        CommandConfig = Parser.Value("command-config", "String: command config property file", "Properties of the admin client.");
        Timeout = Parser.Value("timeout", "Long: timeout (ms)", "The request timeout in milliseconds.", "30000");
        DryRun = Parser.Flag("dry-run", "Show what would be done.");
        Execute = Parser.Flag("execute", "Apply the changes.");
        Members = Parser.Flag("members", "With --describe: show the members.");
    }

    public OptionParser Parser { get; }

    public OptionSpec BootstrapServer { get; }

    public OptionSpec CommandConfig { get; }

    public OptionSpec Timeout { get; }

    public OptionSpec DryRun { get; }

    public OptionSpec Execute { get; }

    public OptionSpec Members { get; }

    public abstract OptionSpec Group { get; }

    public abstract OptionSpec AllGroups { get; }

    public abstract OptionSpec Describe { get; }

    public abstract OptionSpec ResetOffsets { get; }

    public abstract OptionSpec Offsets { get; }

    public abstract OptionSpec State { get; }

    protected void CheckDescribe(OptionSet options)
    {
        RequireGroups(options, Describe);
        if (((OptionSpec[])[Members, Offsets, State]).Count(options.Has) > 1)
            throw new OptionException($"Option {Describe} takes at most one of these options: {Members}, {Offsets}, {State}");
        if (options.HasArgument(State))
            throw new OptionException($"Option {Describe} does not take a value for {State}");
    }

    protected void ForbidDryRunWithExecute(OptionSet options)
    {
        if (options.Has(DryRun) && options.Has(Execute))
            throw new OptionException($"Option {ResetOffsets} only accepts one of {Execute} and {DryRun}");
    }

    protected void RequireDryRunOrExecute(OptionSet options)
    {
        ForbidDryRunWithExecute(options);
        if (!options.Has(DryRun) && !options.Has(Execute))
            throw new OptionException($"Option {ResetOffsets} takes the option: {Execute} or {DryRun}");
    }

    protected virtual void RequireGroups(OptionSet options, OptionSpec action)
    {
        if (!options.Has(Group) && !options.Has(AllGroups))
            throw new OptionException($"Option {action} takes one of these options: {AllGroups}, {Group}");
    }
}
