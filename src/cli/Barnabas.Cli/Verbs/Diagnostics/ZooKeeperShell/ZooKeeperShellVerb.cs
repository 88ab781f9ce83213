using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Diagnostics.MetadataShell;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Diagnostics.ZooKeeperShell;

/// <summary>zookeeper-shell: serves the queries of ZooKeeper-era tutorials from cluster metadata, from the arguments or from standard input.</summary>
internal sealed class ZooKeeperShellVerb : Verb
{
    private const string Usage = $"""
        USAGE: zookeeper-shell.sh HOST:PORT[,...] [--command-config FILE] [COMMAND]

        HOST:PORT is a controller or a broker. FILE has the client properties for TLS
        and SASL. Without a command, the shell reads commands from standard input.

        {ZooKeeperCommands.Help}
        """;

    private const string Connected = "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var (address, configFile, command) = Parse(arguments);
        // Brokers ignore a chroot path too.
        await using var connection = new ShellConnection(context, address.Split('/')[0], configFile);
        var commands = new ZooKeeperCommands(new ZnodeTree(connection.GetSourceAsync, context.Stop), context.Out);
        context.Out.WriteLine($"Connecting to {address}");
        if (command.Count == 0)
            context.Out.WriteLine("Welcome to ZooKeeper!\nJLine support is disabled");
        await context.Out.FlushAsync();
        await (command is [] or ["ls", "/"] ? connection.CheckAsync() : connection.GetSourceAsync());
        context.Out.WriteLine(Connected);
        if (command.Count == 0)
            return await InteractAsync(context, commands);
        if (command is not ["quit"])
            await commands.RunAsync(command);
        return 0;
    }

    private static (string Address, string? ConfigFile, List<string> Command) Parse(IReadOnlyList<string> arguments)
    {
        if (arguments.Count == 0 || arguments.Contains("--help"))
            throw new UsageException(Usage, 1, toStandardError: true);
        string? address = null;
        string? configFile = null;
        var at = 0;
        for (; at < arguments.Count; at++)
        {
            var argument = arguments[at];
            if (argument == "-zk-tls-config-file")
                throw new VerbException("-zk-tls-config-file is not supported: use --command-config with Kafka's client properties");
            if (argument == "--command-config")
                configFile = NextValue();
            else if (argument == "-server")
                address = NextValue();
            else if (argument.StartsWith('-') || LookalikeCharacters.BeginsWithDash(argument))
                throw new VerbException($"{argument} is not a recognized option{LookalikeCharacters.Explain(argument)}");
            else if (address is null && argument is not ("ls" or "get"))
                address = argument;
            else
                break;
        }

        // Scripts also pass the whole command as one argument.
        List<string> command = at == arguments.Count - 1 ? ShellTokenizer.Split(arguments[at]) : [.. arguments.Skip(at)];
        return (address ?? "localhost:2181", configFile, command);

        string NextValue() => ++at < arguments.Count ? arguments[at] : throw new VerbException($"{arguments[at - 1]} requires an argument");
    }

    /// <returns>The exit code of the last command.</returns>
    private static async Task<int> InteractAsync(VerbContext context, ZooKeeperCommands commands)
    {
        using var input = new StreamReader(context.Input, new UTF8Encoding(false), leaveOpen: true);
        var exitCode = 0;
        while (true)
        {
            await context.Out.FlushAsync();
            // A terminal read cannot be cancelled, so cancel only the wait.
            var line = await input.ReadLineAsync(context.Stop).AsTask().WaitAsync(context.Stop);
            var words = ShellTokenizer.Split(line ?? "quit");
            if (words is ["quit" or "exit" or "close"])
                return exitCode;
            if (words.Count == 0)
                continue;
            try
            {
                await commands.RunAsync(words);
                exitCode = 0;
            }
            catch (Exception error) when (error is HostException or KafkaException or TimeoutException)
            {
                context.Error.WriteLine(error.Message);
                exitCode = 1;
            }
        }
    }
}
