using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Trogdor.Specs;
using Microsoft.Extensions.Logging;

namespace Barnabas.Trogdor.Workloads;

/// <summary>A workload or fault. The constructor validates the spec and performs no I/O. An instance runs at most once.</summary>
internal abstract class Workload
{
    /// <summary>The time that a stopped workload has to flush, commit and leave its group.</summary>
    protected static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(10);

    protected static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(100);

    private volatile Func<JsonNode?> _status = () => null;

    /// <summary>The names of the nodes that run the task, or null for all agents.</summary>
    public IReadOnlyList<string>? Nodes { get; protected init; }

    /// <summary>The maximum number of Kafka clients that are open at the same time.</summary>
    public int Clients { get; protected init; }

    /// <summary>Whether the workload is still creating its topics, and so has done no work.</summary>
    public bool IsPreparing { get; private set; }

    /// <summary>Returns the current status as a new node. Thread-safe.</summary>
    public JsonNode? GetStatus() => _status();

    /// <summary>Runs until the work is complete or the token is cancelled. Any exception but that cancellation fails the task.</summary>
    public abstract Task RunAsync(WorkerContext context, CancellationToken stop);

    /// <summary>Runs loops concurrently and waits for all of them. The first failure cancels the others.</summary>
    protected static async Task RunAllAsync(IEnumerable<Func<CancellationToken, Task>> loops, CancellationToken stop)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await Task.WhenAll([.. loops.Select(RunOneAsync)]);

        async Task RunOneAsync(Func<CancellationToken, Task> loop)
        {
            await Task.Yield();
            try
            {
                await loop(abort.Token);
            }
            catch (Exception error) when (error is not OperationCanceledException)
            {
                await abort.CancelAsync();
                throw;
            }
        }
    }

    protected async Task CreateTopicsAsync(TopicsSpec topics, AdminClient admin, TimeProvider time, CancellationToken stop)
    {
        IsPreparing = true;
        Report($"Creating {topics.Count} topic(s)");
        await topics.CreateAsync(admin, time, stop);
        IsPreparing = false;
    }

    protected void Report(string text) => _status = () => text;

    /// <summary>Sets the function that computes the status. It must be thread-safe.</summary>
    protected void Report(Func<JsonNode?> status) => _status = status;
}

/// <summary>The environment in which an agent runs a workload.</summary>
internal sealed record WorkerContext(string TaskId, ClientEnvironment Environment, ILogger Logger, ProcessSuspender Processes, bool AllowsExternalCommands)
{
    public TimeProvider Time => Environment.Time;

    public string NewId() => $"{Protocol.Uuid.Random(Environment.Random)}";
}
