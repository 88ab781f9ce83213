using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor.Rest;
using Barnabas.Configuration.JavaText;
using Barnabas.Trogdor;
using Barnabas.Trogdor.Rest;

namespace Barnabas.Cli.Verbs.Diagnostics.Trogdor.Coordination;

/// <summary>trogdor client: calls the coordinator's REST API.</summary>
internal sealed class CoordinatorClientVerb : Verb
{
    private const string Id = "--id";
    private const string IdPattern = "--id-pattern";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var call = CreateParser().Parse(arguments);
        using var coordinator = new RestClient(call.Target);
        switch (call.Command)
        {
            case "uptime" or "status":
                var response = await coordinator.GetAsync($"coordinator/{call.Command}", context.Stop);
                if (call.Has("--json"))
                    context.Out.WriteLine(TrogdorJson.Format(response));
                else
                    new ClientOutput(context).PrintServer("Coordinator", call.Target, response);
                return 0;
            case "showTask":
                return ShowTask(context, call, await ListAsync(coordinator, call, context.Stop));
            case "showTasks":
                return ShowTasks(context, call, await ListAsync(coordinator, call, context.Stop));
            default:
                return await ChangeAsync(context, call, coordinator);
        }
    }

    private static ClientParser CreateParser()
    {
        var parser = new ClientParser("coordinator", 8889);
        parser.Command("uptime", "Get the coordinator uptime.", isQuery: true);
        parser.Command("status", "Get the coordinator status.", isQuery: true);
        var show = parser.Command("showTask", "Show a coordinator task.", isQuery: true);
        var list = parser.Command("showTasks", "Show all coordinator tasks, or those that match the filters.", isQuery: true);
        var create = parser.Command("createTask", "Create a new task.");
        foreach (var command in (ArgumentParser[])[show, create, parser.Command("stopTask", "Stop a task."), parser.Command("destroyTask", "Destroy a task.")])
            command.Value(Id + "/-i", "The task ID.", required: true, metavar: "TASK_ID");
        show.Flag("--verbose/-v", "Print out everything.");
        show.Flag("--show-status/-S", "Show the task status.");
        list.OneOf(
            required: false,
            list.Repeated(Id + "/-i", "Show only this task ID. This option may be specified multiple times."),
            list.Value(IdPattern, "Only display tasks which match the given ID pattern.", metavar: "TASK_ID_PATTERN")
        );
        list.Value("--state/-s", "Show only tasks in this state: PENDING, RUNNING, STOPPING or DONE.", metavar: "TASK_STATE_TYPE");
        create.Value("--spec/-s", "The task spec to create, or a path to a file containing the task spec.", required: true, metavar: "TASK_SPEC");
        parser.Command("shutdown", "Shut down the coordinator.");
        return parser;
    }

    private static async Task<int> ChangeAsync(VerbContext context, ClientCall call, RestClient coordinator)
    {
        var id = call.Has(Id) ? call.Value(Id) : "";
        var (method, path, body, description) = call.Command switch
        {
            "createTask" => (
                HttpMethod.Post,
                "task/create",
                new JsonObject { ["id"] = id, ["spec"] = TrogdorJson.ReadArgument(call.Value("--spec")) },
                $"CreateTaskRequest for task {id}"
            ),
            "stopTask" => (HttpMethod.Put, "task/stop", new JsonObject { ["id"] = id }, $"StopTaskRequest for task {id}"),
            "destroyTask" => (HttpMethod.Delete, $"tasks?taskId={Uri.EscapeDataString(id)}", (JsonObject?)null, $"DestroyTaskRequest for task {id}"),
            _ => (HttpMethod.Put, "shutdown", new JsonObject { ["stopAgents"] = false }, "ShutdownRequest"),
        };
        try
        {
            _ = await coordinator.SendAsync(method, "coordinator/" + path, body, context.Stop);
        }
        catch (TrogdorException error) when (error.Status == HttpStatusCode.Conflict)
        {
            context.Out.WriteLine($"{description} got a 409 status code - a task with the same ID but a different specification already exists.");
            context.Out.WriteLine($"Exception: {error.Message}");
            return 1;
        }

        context.Out.WriteLine($"Sent {description}.");
        return 0;
    }

    // A query parameter can hold any ID, unlike a path segment.
    private static async Task<List<(string Id, JsonObject Task)>> ListAsync(RestClient coordinator, ClientCall call, CancellationToken stop)
    {
        var query = call.Values(Id).Select(id => $"taskId={Uri.EscapeDataString(id)}").ToList();
        if (call.Has("--state"))
            query.Add($"state={Uri.EscapeDataString(call.Value("--state"))}");
        var pattern = call.Has(IdPattern) ? ParsePattern(call.Value(IdPattern)) : null;
        var response = await coordinator.GetAsync($"coordinator/tasks?{string.Join('&', query)}", stop);
        return [.. response.Entries("tasks").Where(task => pattern?.IsMatch(task.Key) != false)];
    }

    private static Regex ParsePattern(string pattern)
    {
        try
        {
            return new JavaRegex(pattern).Whole;
        }
        catch (FormatException error)
        {
            throw new VerbException($"Invalid task ID regular expression {pattern}: {error.Message}");
        }
    }

    private static int ShowTask(VerbContext context, ClientCall call, List<(string Id, JsonObject Task)> found)
    {
        if (found is not [var (id, task)])
        {
            context.Out.WriteLine($"Task {call.Value(Id)} was not found.");
            return 1;
        }

        if (call.Has("--json"))
        {
            context.Out.WriteLine(TrogdorJson.Format(task));
            return 0;
        }

        context.Out.WriteLine($"Task {id} of type {task["spec"].Text("class")} is {task.Text("state")}. {Describe(new ClientOutput(context), task)}");
        if (task.Text("error") is { Length: > 0 } error)
            context.Out.WriteLine($"Error: {error}");
        if (call.Has("--verbose"))
            context.Out.WriteLine($"Spec: {TrogdorJson.Pretty(task["spec"])}\n");
        if (call.Has("--verbose") || call.Has("--show-status"))
            context.Out.WriteLine($"Status: {TrogdorJson.Pretty(task["status"])}\n");
        return 0;
    }

    private static int ShowTasks(VerbContext context, ClientCall call, List<(string Id, JsonObject Task)> tasks)
    {
        var output = new ClientOutput(context);
        if (call.Has("--json"))
            context.Out.WriteLine(
                TrogdorJson.Format(
                    new JsonObject { ["tasks"] = new JsonObject(tasks.Select(row => KeyValuePair.Create(row.Id, (JsonNode?)row.Task.DeepClone()))) }
                )
            );
        else if (tasks.Count == 0)
            context.Out.WriteLine("No matching tasks found.");
        else
            output.PrintGrid(
                ["ID", "TYPE", "STATE", "INFO"],
                tasks.Select(row => new[] { row.Id, row.Task["spec"].Text("class"), row.Task.Text("state"), Describe(output, row.Task) })
            );
        return tasks.Count > 0 ? 0 : 1;
    }

    private static string Describe(ClientOutput output, JsonObject task)
    {
        var (startedMs, doneMs) = (task.Number("startedMs"), task.Number("doneMs"));
        var result =
            task.Text("error").Length > 0 ? "FAILED"
            : task.Text("cancelled") == "true" ? "CANCELLED"
            : "FINISHED";
        return task.Text("state") switch
        {
            "PENDING" => $"Will start at {output.Date(task["spec"].Number("startMs"))}",
            "RUNNING" => $"Started {output.Date(startedMs)}; will stop after {ClientOutput.Duration(task["spec"].Number("durationMs"))}",
            "STOPPING" => $"Started {output.Date(startedMs)}",
            _ => $"{result} at {output.Date(doneMs)} after {ClientOutput.Duration(startedMs < 0 ? 0 : doneMs - startedMs)}",
        };
    }
}
