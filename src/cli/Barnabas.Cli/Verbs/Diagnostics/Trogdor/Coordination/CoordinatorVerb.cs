using Barnabas.Cli.Framework;
using Barnabas.Trogdor.Coordination;

namespace Barnabas.Cli.Verbs.Diagnostics.Trogdor.Coordination;

/// <summary>trogdor coordinator: schedules tasks on the agents.</summary>
internal sealed class CoordinatorVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = new DaemonOptions("coordinator");
        var (topology, node) = options.Load(options.Parser.ParseOrHelp(arguments));
        var logger = DaemonOptions.CreateLogger(context);
        var coordinator = new Coordinator(topology, context.Time, Random.Shared, logger);
        // Listening comes first: a second coordinator must fail before it stops the workers of the first.
        await using var server = await options.ListenAsync(context, node, node.CoordinatorPort, coordinator.Handle, logger);
        await coordinator.RunAsync(context.Stop);
        return 0;
    }
}
