using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>kafka-server-stop: requests a graceful shutdown of the nodes started from this installation.</summary>
internal sealed class ServerStopVerb : Verb
{
    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Stops the nodes that this distribution runs.");
        var role = parser.Value("--process-role", "Stop nodes of this role only: broker or controller.");
        var node = parser.Value("--node-id", "Stop the node with this id only.", metavar: "N");
        var options = parser.Parse(arguments);
        var servers = RunningNodes
            .Find(context)
            .FindAll(server => !server.IsZooKeeper && HasRoles(server, options.ValueOf(role)) && HasId(server, options.ValueOf(node)));
        if (servers.Count == 0)
            throw new VerbException("No kafka server to stop");
        RunningNodes.Stop(servers, context.Error);
        return Task.FromResult(0);
    }

    private static bool HasRoles(RunningNode server, string? expected) =>
        expected is null || ((server.Command.Roles ?? Read(server, "process.roles")) is { } roles && !Split(expected).Except(Split(roles)).Any());

    private static bool HasId(RunningNode server, string? expected) =>
        expected is null || expected == (server.Command.NodeId ?? Read(server, "node.id") ?? Read(server, "broker.id"));

    private static string? Read(RunningNode server, string key) => server.ReadProperties()?.GetValueOrDefault(key)?.Trim();

    private static string[] Split(string roles) => roles.Split(',', StringSplitOptions.TrimEntries);
}
