using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Client.Admin;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Cli.Verbs.Admin.Maintenance;

/// <summary>Base class for the commands that work on a snapshot of the cluster. Declares their connection and output options.</summary>
internal abstract class MaintenanceVerb : Verb
{
    private readonly Argument _timeout;

    protected MaintenanceVerb(string command, string description, int defaultTimeoutMs)
    {
        Parser = new ArgumentParser($"barnabas {command}", description) { HelpStatus = 0 };
        Connection = new ConnectionOptions(Parser);
        _timeout = Parser.Value(
            "--timeout-ms",
            "The timeout of each request that reads the cluster's state.",
            defaultValue: $"{defaultTimeoutMs}",
            type: ArgumentType.Integer,
            metavar: "MS"
        );
        Json = Parser.Flag("--json", "Print the result as one JSON object.");
    }

    protected ArgumentParser Parser { get; }

    protected ConnectionOptions Connection { get; }

    protected Argument Json { get; }

    protected ClientPathReader ClientPaths { get; private set; } = null!;

    protected TimeSpan RequestTimeout { get; private set; }

    public sealed override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = Parser.Parse(arguments);
        var timeout = RequestTimeout = TimeSpan.FromMilliseconds(PositiveValueOf(call, _timeout));
        var (options, environment) = (AdminClientOptions.Parse(Connection.ClientPropertiesOf(call)), ToolEnvironment.Of(context));
        ClientPaths = new ClientPathReader(options, environment, timeout);
        await using var admin = new AdminClient(options, environment);
        return await RunAsync(context, call, admin, new SnapshotReader(admin, context.Time, timeout));
    }

    protected abstract Task<int> RunAsync(VerbContext context, ArgumentSet call, AdminClient admin, SnapshotReader snapshots);

    protected long PositiveValueOf(ArgumentSet call, Argument argument) =>
        call.LongOf(argument) is > 0 and var value ? value : throw Parser.Error($"argument {argument}: must be greater than 0");
}
