using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>kafka-server-stop: sends SIGTERM to the nodes started from this installation.</summary>
internal sealed class ServerStopVerb : Verb
{
    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new OptionParser("Stops the nodes that this distribution runs.");
        var role = parser.Value("process-role", "String: role", "Stop nodes of this role only: broker or controller.");
        var node = parser.Value("node-id", "Integer: id", "Stop the node with this id only.");
        if (parser.ParseOrPrint(context, arguments, needsArguments: false) is not { } options)
            return Task.FromResult(0);
        var servers = RunningNodes
            .Find(context)
            .Where(server =>
                !server.IsZooKeeper
                && server.ReadProperties() is var properties
                && Matches(properties, "process.roles", options.ValueOf(role))
                && Matches(properties, "node.id", options.ValueOf(node))
            )
            .ToList();
        if (servers.Count == 0)
            throw new VerbException("No kafka server to stop");
        foreach (var server in servers)
            server.Stop();
        return Task.FromResult(0);
    }

    private static bool Matches(Dictionary<string, string>? properties, string key, string? expected) =>
        expected is null
        || properties is not null && properties.TryGetValue(key, out var value) && value.Split(',', StringSplitOptions.TrimEntries).Contains(expected);
}
