using Barnabas.Cli.Framework;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.Jvm;
using Barnabas.Server.Logging;
using Barnabas.Server.ZooKeeper;
using Barnabas.Transport.Sockets;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>kafka-server-start: runs a node from a configuration file. The launcher script handles <c>-daemon</c>.</summary>
internal sealed class ServerStartVerb : Verb
{
    private const string Usage =
        "USAGE: kafka-server-start.sh [-daemon] server.properties [--override property=value]*\n"
        + "  --check  Validates the settings, credentials, listener addresses, log directories and tiered storage, and exits without starting the node.\n";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var serverArguments = arguments.Where(argument => argument is not ("-loggc" or "-daemon")).ToList();
        var checksOnly = serverArguments.Remove("--check");
        if (serverArguments is ["-name", _, ..])
            serverArguments.RemoveRange(0, 2);
        if (serverArguments.Count == 0 || serverArguments.Contains("--help"))
            throw new UsageException(Usage, 1, toStandardError: true);
        if (serverArguments[0] == "--version")
        {
            context.Out.WriteLine(Versions.Text);
            return 0;
        }

        var file = serverArguments[0];
        var properties = ConfigFile.Load(file);
        Overrides.Apply(properties, serverArguments.Skip(1).ToList());
        // A full disk can leave the file empty, and the defaults would then start an empty node.
        if (properties.Count == 0)
            throw new VerbException($"{file} is empty: a node needs at least process.roles, node.id and listeners");
        ContainerSettings.CheckFileCommand(ContainerHost.OfImage(), "KAFKA_", properties);
        properties = StateDirectory.OfProcess.ExpandNode(properties);
        BrokerConfig config;
        string? warning;
        try
        {
            (config, warning) = await SingleZooKeeper.OfProcess(context, JvmOptions.Current).ResolveFileAsync(file, properties, context.Stop);
            if (checksOnly)
            {
                await NodeRunner.CheckAsync(context, config, file);
                return 0;
            }
        }
        catch (ConfigException error)
        {
            throw new VerbException($"{file}: {error.Message}", error);
        }
        if (config is { IsZooKeeperEra: true, IsController: false })
            await new ZooKeeperProbe(new SocketTransport(), context.Time, context.Out).CheckAsync(config, clusterId: null, context.Stop);
        // With overrides, one file can configure several nodes.
        var configFile = serverArguments.Count == 1 ? Path.GetFullPath(file) : null;
        return await NodeRunner.RunAsync(context, config, file, LogConsole.OfServer(context), warning: warning, configFile: configFile);
    }
}
