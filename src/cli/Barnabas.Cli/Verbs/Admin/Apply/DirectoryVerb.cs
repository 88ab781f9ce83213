using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Framework.Connections;
using Barnabas.Cli.Verbs.Admin.Apply.Clients;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>Base class for the commands that connect a directory with a cluster. Declares their connection options.</summary>
internal abstract class DirectoryVerb : Verb
{
    private readonly Argument _directory;
    private readonly ConnectionOptions _connection;
    private readonly Argument _connect;
    private readonly Argument _registry;

    protected DirectoryVerb(string command, string description, string directoryHelp)
    {
        Parser = new ArgumentParser($"barnabas {command}", description) { HelpStatus = 0 };
        _directory = Parser.Positional("DIR", directoryHelp, usage: "DIR");
        _connection = new ConnectionOptions(Parser);
        _connect = _connection.AddConnect();
        _registry = _connection.AddRegistry();
    }

    protected ArgumentParser Parser { get; }

    public sealed override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = Parser.ParseOrHelp(arguments);
        return call.ValuesOf(_directory) is [{ Length: > 0 } directory] && !LookalikeCharacters.BeginsWithDash(directory)
            ? RunAsync(context, call, directory)
            : throw Parser.Error($"expected one directory, but got '{string.Join(' ', call.ValuesOf(_directory))}'");
    }

    protected abstract Task<int> RunAsync(VerbContext context, ArgumentSet call, string directory);

    protected ClusterClients Connect(VerbContext context, ArgumentSet call)
    {
        var addresses = new ClusterAddresses(
            _connection.ClientPropertiesOf(call),
            _connection.ConnectOf(call, _connect, context.Time),
            _connection.RegistryOf(call, _registry)
        );
        return new(addresses, ToolEnvironment.Of(context), context.Stop);
    }
}
