using System.Text.Json.Nodes;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor.Rest;
using Barnabas.Trogdor;
using Barnabas.Trogdor.Rest;

namespace Barnabas.Cli.Verbs.Diagnostics.Trogdor.Agents;

/// <summary>trogdor agent-client: calls an agent's REST API.</summary>
internal sealed class AgentClientVerb : Verb
{
    private const string WorkerId = "--workerId";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = CreateParser().Parse(arguments);
        using var agent = new RestClient(call.Target);
        if (call.Command is "uptime" or "status")
        {
            Print(context, call, await agent.GetAsync($"agent/{call.Command}", context.Stop));
            return 0;
        }

        var id = call.Has(WorkerId) ? call.Number(WorkerId) : 0;
        var (method, path, body, description) = call.Command switch
        {
            "createWorker" => (HttpMethod.Post, "agent/worker/create", CreateRequest(context, call, id), $"CreateWorkerRequest for worker {id}"),
            "stopWorker" => (HttpMethod.Put, "agent/worker/stop", new JsonObject { ["workerId"] = id }, $"StopWorkerRequest for worker {id}"),
            "destroyWorker" => (HttpMethod.Delete, $"agent/worker?workerId={id}", null, $"DestroyWorkerRequest for worker {id}"),
            _ => (HttpMethod.Put, "agent/shutdown", (JsonObject?)null, "ShutdownRequest"),
        };
        _ = await agent.SendAsync(method, path, body, context.Stop);
        context.Out.WriteLine($"Sent {description}.");
        return 0;
    }

    private static ClientParser CreateParser()
    {
        var parser = new ClientParser("agent", 8888);
        parser.Command("uptime", "Get the agent uptime.", isQuery: true);
        parser.Command("status", "Get the agent status.", isQuery: true);
        var create = parser.Command("createWorker", "Create a new worker.");
        foreach (
            var command in (ArgumentParser[])[create, parser.Command("stopWorker", "Stop a worker."), parser.Command("destroyWorker", "Destroy a worker.")]
        )
            command.Value(WorkerId, "The worker ID.", required: true, type: ArgumentType.Long, metavar: "WORKER_ID");
        create.Value("--taskId", "The task ID to create.", required: true, metavar: "TASK_ID");
        create.Value("--spec/-s", "The task spec to create, or a path to a file containing the task spec.", required: true, metavar: "TASK_SPEC");
        parser.Command("shutdown", "Shut down the agent.");
        return parser;
    }

    private static JsonObject CreateRequest(VerbContext context, ClientCall call, long id)
    {
        var spec = TrogdorJson.ReadArgument(call.Value("--spec"));
        // Without a start, the agent would consider the worker expired.
        spec["startMs"] ??= context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return new JsonObject
        {
            ["workerId"] = id,
            ["taskId"] = call.Value("--taskId"),
            ["spec"] = spec,
        };
    }

    private static void Print(VerbContext context, ClientCall call, JsonObject response)
    {
        if (call.Has("--json"))
        {
            context.Out.WriteLine(TrogdorJson.Format(response));
            return;
        }

        var output = new ClientOutput(context);
        output.PrintServer("Agent", call.Target, response);
        if (call.Command == "status")
        {
            output.PrintGrid(
                ["WORKER_ID", "TASK_ID", "STATE", "TASK_TYPE"],
                response
                    .Entries("workers")
                    .Select(worker =>
                        new[] { worker.Key, worker.Value.Text("taskId"), StateName(worker.Value.Text("state")), worker.Value["spec"].Text("class") }
                    )
            );
        }
    }

    // Kafka prints the name of the state's Java class.
    private static string StateName(string state) => "Worker" + string.Concat(state.Select((letter, at) => at == 0 ? letter : char.ToLowerInvariant(letter)));
}
