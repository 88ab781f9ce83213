using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor.Agents;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor.Coordination;
using Barnabas.Trogdor;

namespace Barnabas.Cli.Verbs.Diagnostics.Trogdor;

/// <summary>trogdor: the entry point of the agent, the coordinator and their clients.</summary>
internal sealed class TrogdorVerb : Verb
{
    private const string Usage = """
        The Trogdor fault injector.

        Usage:
          trogdor.sh {agent,coordinator,client,agent-client} [options]

        Actions:
          agent: Run the trogdor agent.
          coordinator: Run the trogdor coordinator.
          client: Run the client which communicates with the trogdor coordinator.
          agent-client: Run the client which communicates with the trogdor agent.
          help: This help message.

        """;

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        Verb action = arguments.ElementAtOrDefault(0) switch
        {
            "agent" => new AgentVerb(),
            "coordinator" => new CoordinatorVerb(),
            "client" => new CoordinatorClientVerb(),
            "agent-client" => new AgentClientVerb(),
            null or "help" or "--help" or "-h" => throw new UsageException(Usage, 0, toStandardError: false),
            var unknown => throw new VerbException($"Unknown action '{unknown}'.  Type 'trogdor.sh help' for help."),
        };
        try
        {
            return await action.RunAsync(context, [.. arguments.Skip(1)]);
        }
        catch (TrogdorException error)
        {
            throw new VerbException(error.Message, error);
        }
    }
}
