using Barnabas.Connect.Errors;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding.Requests;

/// <summary>Fences the producers of a connector's previous exactly-once source tasks before its new tasks start (KIP-618). Thread-safe.</summary>
internal sealed class ZombieFencing(
    PluginCatalog plugins,
    IConfigStore configs,
    IWorkerGroup group,
    ConnectWorker worker,
    SecretResolver secrets,
    ConfigWriter writer,
    LeaderClient leader,
    RequestScope requests,
    bool isExactlyOnce,
    ILogger logger
)
{
    private const string NotLeader = "Only the leader may perform zombie fencing.";

    private readonly Lock _gate = new();

    // One round per connector at a time: a late round would fence the tasks that an earlier one has admitted.
    private readonly Dictionary<string, Task> _rounds = [];

    /// <summary>Returns the checks to run before a task's first poll, or null if the task is not an exactly-once source task.</summary>
    public TaskPreflight? PreflightOf(ConnectorTaskId task, ConnectorConfig config, int generation) =>
        !isExactlyOnce || plugins.ConnectorOf(config.Configs)?.IsSource != true
            ? null
            : new TaskPreflight(
                token => leader.FenceAsync(task.Connector, inner => FenceAsync(task.Connector, inner), token),
                token => VerifyAsync(task, generation, token)
            );

    /// <summary>Completes when the connector's current tasks may start. Must be called on the leader.</summary>
    public Task FenceAsync(string name, CancellationToken cancellationToken) =>
        requests.RunAsync(
            async token =>
            {
                writer.RequireLeader(NotLeader);
                await configs.RefreshAsync(token);
                if (plugins.ConnectorOf(configs.State.Find(name).Configs)?.IsSource != true)
                    throw new RestException(400, $"Connector {name} is not a source connector");
                while (configs.State.PendingFencing.Contains(name))
                {
                    token.ThrowIfCancellationRequested();
                    await JoinRound(name);
                }
            },
            cancellationToken
        );

    private Task JoinRound(string name)
    {
        lock (_gate)
            return _rounds.TryGetValue(name, out var round) ? round : _rounds[name] = RunRoundAsync(name);
    }

    // A round is shared by all tasks, so the cancellation of one does not end it.
    private async Task RunRoundAsync(string name)
    {
        await Task.Yield();
        try
        {
            await requests.RunAsync(token => FenceAndRecordAsync(name, token), CancellationToken.None);
        }
        finally
        {
            lock (_gate)
                _rounds.Remove(name);
        }
    }

    private async Task FenceAndRecordAsync(string name, CancellationToken cancellationToken)
    {
        var state = configs.State;
        if (!state.PendingFencing.Contains(name))
            return;
        var config = state.Find(name);
        var count = config.Tasks.Count;

        // There is nothing to fence if no task has used transactions yet. A single task fences its single predecessor itself.
        if (state.TaskCountRecords.TryGetValue(name, out var recorded) && (recorded, count) != (1, 1))
        {
            _ = await secrets.WithSecretsAsync(config.Configs, async resolved =>
            {
                await worker.FenceAsync(name, resolved.Resolved, recorded, cancellationToken);
                return true;
            });
            HerderLogMessages.Fenced(logger, name, recorded);
        }

        // If new task configurations were written meanwhile, fencing remains pending and another round follows.
        await writer.AsLeaderAsync(
            "Fencing failed because this worker is no longer the leader of the cluster",
            $"write a task count record for connector {name} to the config topic",
            () =>
                ReferenceEquals(configs.State.Find(name).Tasks, config.Tasks)
                    ? configs.PutTaskCountRecordAsync(name, count, cancellationToken)
                    : Task.CompletedTask,
            cancellationToken
        );
    }

    // Runs after the task has initialized its transactional ID, so that a later round of fencing includes its producer.
    private async Task VerifyAsync(ConnectorTaskId task, int generation, CancellationToken cancellationToken)
    {
        await configs.RefreshAsync(cancellationToken);
        if (configs.State.TaskGenerations.GetValueOrDefault(task.Connector, -1) != generation)
        {
            throw new ConnectException(
                $"Cannot start source task {task} with exactly-once support as the connector has already generated a new set of task configs"
            );
        }

        if (!group.Assignment.Owns(task))
            throw new ConnectException($"Cannot start source task {task} as it has already been revoked from this worker");
    }
}
