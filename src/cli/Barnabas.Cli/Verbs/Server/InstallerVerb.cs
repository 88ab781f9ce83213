using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Admin.Quorum;
using Barnabas.Configuration.Brokers;
using Barnabas.Operations.Executing;
using Barnabas.Protocol;
using Barnabas.Server.Installing;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>
/// barnabas installer COMMAND CONFIGURATION [ARGUMENT...]: the interface of the scripts in <c>deploy</c> to the safety rules. It is not listed and not
/// stable, because the scripts of a release run only with that release. It reads their variables from the environment.
/// </summary>
internal sealed class InstallerVerb : Verb
{
    public const string Name = "installer";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        if (arguments is not [var command, var path, ..])
            throw new VerbException("This command is internal to the installers.");
        var node = NodeSettings.Find(path) ?? throw new VerbException($"{path} does not exist.");
        var host = new HostState();
        var directories = new DirectoryRules(host, node);
        var lines = command switch
        {
            "directories" => node.Directories,
            "listeners" => node.List("listeners"),
            "log-dirs" => [string.Join(',', node.List("log.dirs"))],
            "address" => [AddressOf(node)],
            "cluster-id" => [directories.ReadClusterId()],
            "settings" => [node.ToString()],
            "all-settings" => [Service().Describe(node)],
            "paths" => Service().PathsOf(node),
            "environment-files" => Service().Files,
            "check" => [Check().CheckInstallation()],
            "check-restart" => Run(Check().CheckRestart),
            "check-unused" => Run(() => InstallationCheck.Require(directories.CheckUnused())),
            "check-rollback" => Run(() => InstallationCheck.Require(new ChangeRules(host, node, []).CheckRollback(NodeSettings.Find(arguments[2])))),
            "record-start" => Run(() => RecordStart(new DirectoryRecord(node, isService: true, arguments[2]))),
            _ => (IEnumerable<string?>)[await RunInClusterAsync(context, command, node)],
        };
        foreach (var line in lines.OfType<string>())
            context.Out.WriteLine(line);
        return 0;

        InstallationCheck Check() => new(host, ReadState(node), node, overrides => Warn(Service().Validate(context.Launcher, node, overrides)));

        void RecordStart(DirectoryRecord record)
        {
            record.Check();
            Warn(record.Save());
        }

        void Warn(string? warning) => context.Error.Write(warning is null ? "" : warning + "\n");
    }

    private static string Variable(string name) => Environment.GetEnvironmentVariable(name) ?? "";

    private static ServiceEnvironment Service() => new(Variable("unit"));

    private static string?[] Run(Action action)
    {
        action();
        return [];
    }

    private static string AddressOf(NodeSettings node)
    {
        if (Variable("ADDRESS") is { Length: > 0 } address)
            return address;
        var bound = node.Listeners.FirstOrDefault(listener => !listener.IsController)?.Address ?? "";
        return bound.Split(':', 2) is ["" or "0.0.0.0", var port] ? $"localhost:{port}" : bound;
    }

    private static InstallerState ReadState(NodeSettings node) =>
        new()
        {
            Home = Variable("INSTALL_DIR"),
            Logs = Variable("SERVER_LOGS"),
            Installed = NodeSettings.Find(Variable("installed")),
            IsManaged = Variable("is_managed") is not "",
            Leftovers =
            [
                .. Variable("leftovers")
                    .Split(' ')
                    .Select(NodeSettings.Find)
                    .OfType<NodeSettings>()
                    .Select(earlier => (earlier, File.GetLastWriteTimeUtc(earlier.Path) > File.GetLastWriteTimeUtc(node.Path))),
            ],
            Recorded = NodeSettings.Find(Variable("started_config")),
            HasStarted = File.Exists(Variable("started")),
            StartedCluster = File.Exists(Variable("started_cluster")) && File.ReadAllText(Variable("started_cluster")).Trim() is { Length: > 0 } id ? id : null,
            Running = Variable("running").Split(' '),
            Address = Variable("ADDRESS"),
            AdoptsData = Variable("ADOPT_DATA") is not "",
            HasProperties = Variable("HAS_PROPERTIES") is not "",
            Dropped = Variable("DROP_PROPERTIES").Split(','),
        };

    private static async Task<string?> RunInClusterAsync(VerbContext context, string command, NodeSettings node)
    {
        await using var admin = ToolClients.Admin(context, AddressOf(node), Variable("COMMAND_CONFIG") is { Length: > 0 } file ? file : null);
        var maxWait = TimeSpan.FromSeconds(int.Parse(Variable("START_TIMEOUT"), CultureInfo.InvariantCulture));
        var restart = new RollingRestart(admin, int.Parse(node.NodeId, CultureInfo.InvariantCulture), context.Time, maxWait, context.Stop);
        try
        {
            switch (command)
            {
                case "wait-safe":
                    await restart.WaitUntilSafeToStopAsync(isOnlyVoter: node.Voters.Count == 1);
                    return null;
                case "wait-in-sync":
                    await restart.WaitUntilCaughtUpAsync();
                    return null;
                case "rejoin":
                    var hasChanged = await restart.RejoinAsync(() =>
                        MetadataQuorumVerb.ReadVoterAsync(context, BrokerConfig.Create(ToolClients.LoadProperties(node.Path)))
                    );
                    return hasChanged ? $"Added controller {node.NodeId}." : null;
                // The file's value only initializes a new cluster. A dynamic default may be deliberate, so it is not overwritten.
                case "check-min-isr":
                    return
                        node["min.insync.replicas"] is { Length: > 0 } configured && await restart.ReadMinIsrAsync() is { } effective && effective != configured
                        ? $"not done: The cluster keeps min.insync.replicas={effective}. To change it, run: barnabas configs alter "
                            + $"--bootstrap-server {AddressOf(node)} --entity-type brokers --entity-default --add-config min.insync.replicas={configured}"
                        : null;
                case "check-offline":
                    return await restart.CountOfflineAsync() is > 0 and var count ? $"not done: Offline partitions: {count}. See docs/recovery.md." : null;
                default:
                    throw new VerbException($"Unknown installer command {command}");
            }
        }
        catch (KafkaException error) when (command.StartsWith("check-", StringComparison.Ordinal))
        {
            return $"not done: {command} failed: {error.Message}";
        }
    }
}
