using Barnabas.Cli.Framework;
using Barnabas.Server;
using Barnabas.Trogdor;
using Barnabas.Trogdor.Agents;
using Barnabas.Trogdor.Specs;
using Barnabas.Trogdor.Workloads;

namespace Barnabas.Cli.Verbs.Diagnostics.Trogdor.Agents;

/// <summary>trogdor agent: runs workers for a coordinator, or a single task with <c>--exec</c>.</summary>
internal sealed class AgentVerb : Verb
{
    private const long ExecWorkerId = 1;
    private const string ExecTaskId = "task0";

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = new DaemonOptions("agent");
        var exec = options.Parser.Value(
            "--exec/-e",
            "Execute a single task spec and then exit. The argument is the task spec or a path to it.",
            metavar: "TASK_SPEC"
        );
        var allowsCommands = options.Parser.Flag(
            ExternalCommand.OptIn,
            "Run ExternalCommandSpec tasks. Any caller of the API can then run programs as this user."
        );
        var call = options.Parser.ParseOrHelp(arguments);
        var (_, node) = options.Load(call);
        ProcessThreading.ReservePoolThreads();
        var logger = DaemonOptions.CreateLogger(context);
        var environment = ToolEnvironment.Of(context) with { Random = Random.Shared };
        // With --exec there is no API, and the user has chosen the spec.
        await using var agent = new Agent(new WorkerContext("", environment, logger, new ProcessSuspender(), call.Has(allowsCommands) || call.Has(exec)));
        if (call.ValueOf(exec) is { } spec)
            return await ExecuteAsync(context, agent, node, new TaskSpec(TrogdorJson.ReadArgument(spec)));
        // The server stops first, so that the coordinator does not report interrupted workers as finished.
        await using var server = await options.ListenAsync(context, node, node.AgentPort, agent.Handle, logger);
        await agent.ShutdownRequested.WaitAsync(context.Stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return 0;
    }

    private static async Task<int> ExecuteAsync(VerbContext context, Agent agent, TrogdorNode node, TaskSpec spec)
    {
        if (WorkloadCatalog.Create(spec).Nodes is { } nodes && !nodes.Contains(node.Name))
            throw new VerbException(
                $"This task is not configured to run on this node.  It runs on node(s): {string.Join(", ", nodes)}, whereas this node is {node.Name}"
            );
        spec = spec.StartingNoEarlierThan(context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        context.Out.WriteLine($"Waiting for completion of task:{TrogdorJson.Pretty(spec.ToJson())}");
        await context.Out.FlushAsync();
        var completion = agent.CreateWorker(ExecWorkerId, ExecTaskId, spec)!;
        await using var onStop = context.Stop.Register(() => agent.StopWorker(ExecWorkerId, destroy: false));
        var worker = await completion;
        var status = TrogdorJson.Pretty(worker.FinalStatus);
        var (text, exitCode) =
            worker.Error.Length > 0 ? ($"Task failed with status {status} and error {worker.Error}", 1)
            : context.Stop.IsCancellationRequested ? ($"Task was interrupted with status {status}", 130)
            : ($"Task succeeded with status {status}", 0);
        context.Out.WriteLine(text);
        return exitCode;
    }
}
