using Barnabas.Cli.Framework;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.Jvm;
using Barnabas.Server.Logging;
using Barnabas.Server.ZooKeeper;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>kafka-server-start: runs a node from a configuration file. The launcher script handles <c>-daemon</c>.</summary>
internal sealed class ServerStartVerb : Verb
{
    private const string Usage = "USAGE: kafka-server-start.sh [-daemon] server.properties [--override property=value]*\n";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var serverArguments = arguments.Where(argument => argument is not ("-loggc" or "-daemon")).ToList();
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
        var (fileProperties, config) = ConfigFile.Read(file, properties =>
        {
            Overrides.Apply(properties, serverArguments.Skip(1).ToList());
            // A full disk can leave the file empty, and the defaults would then start an empty node in /tmp.
            if (properties.Count == 0)
                throw new VerbException($"{file} is empty: a node needs at least process.roles, node.id and listeners");
            ContainerSettings.CheckFileCommand(ContainerHost.OfImage(), "KAFKA_", properties);
            if (properties.ContainsKey("barnabas.format.empty.directories"))
                properties.TryAdd("barnabas.membership.dir", context.LogDirectory);
            return (properties, NodeConfiguration.Create(properties, defaults: new Dictionary<string, string>(), JvmOptions.Current));
        });
        string? warning = null;
        if (config.IsZooKeeperEra)
            (config, warning) = await SingleZooKeeper.OfProcess(context).ResolveAsync(file, fileProperties, config, context.Stop);
        return await NodeRunner.RunAsync(context, config, file, LogConsole.OfServer(context), warning: warning);
    }
}
