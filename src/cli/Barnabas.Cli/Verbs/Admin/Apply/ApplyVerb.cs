using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Apply.Files;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>barnabas apply: makes a cluster match a directory.</summary>
internal sealed class ApplyVerb : DirectoryVerb
{
    private readonly Argument _dryRun;
    private readonly Argument _irreversible;
    private readonly Argument _json;

    public ApplyVerb()
        : base(
            "apply",
            "Creates and changes the topics, ACLs, quotas, schemas and connectors that a directory describes. Validates everything and prints the plan "
                + "first. Never deletes what the files omit.",
            "A directory with YAML and connector files, or one such file."
        )
    {
        _dryRun = Parser.Flag("--dry-run", "Validate, print the plan and change nothing. Exits with code 2 if the cluster differs from the files.");
        _irreversible = Parser.Flag(ApplyRun.IrreversibleOption, "Allow changes that lose records or cannot be undone, such as lower retention.");
        _json = Parser.Flag("--json", "Print the result as one JSON object.");
    }

    protected override async Task<int> RunAsync(VerbContext context, ArgumentSet call, string directory)
    {
        var run = new ApplyRun(DirectoryReader.Read(directory), new(context, context.Out, call.Has(_json)))
        {
            IsDryRun = call.Has(_dryRun),
            AllowsIrreversible = call.Has(_irreversible),
        };
        if (run.RejectFiles())
            return 1;
        await using var cluster = Connect(context, call);
        return await run.RunAsync(cluster);
    }
}
