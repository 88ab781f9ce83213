using Barnabas.Connect.Distributed;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding.Requests;

/// <summary>
/// Runs this worker's writes to the config topic one at a time, each together with its precondition checks. Never calls plugin code. Thread-safe.
/// </summary>
internal sealed class ConfigWriter(IConfigStore configs, IWorkerGroup group, ILogger logger)
{
    private readonly SerialQueue _writes = new();
    private readonly List<string> _held = [];
    private bool _wasInterrupted;

    /// <exception cref="RequestTargetException">Another worker is the leader.</exception>
    public void RequireLeader(string message)
    {
        if (!group.IsLeader)
            throw new RequestTargetException(message, group.LeaderUrl);
    }

    /// <summary>Creates a connector or replaces its configuration.</summary>
    /// <param name="name">The connector.</param>
    /// <param name="values">Its new configuration.</param>
    /// <param name="target">Its new target state; null to keep it.</param>
    /// <param name="mayWrite">Decides whether to write, given the current configuration (null for a new connector).</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    public Task PutConnectorAsync(
        string name,
        IReadOnlyDictionary<string, string> values,
        TargetState? target,
        Func<ConnectorConfig?, bool> mayWrite,
        CancellationToken cancellationToken
    ) =>
        AsLeaderAsync(
            "Only the leader can set connector configs.",
            $"write a config for connector {name} to the config topic",
            () =>
                mayWrite(configs.State.Connectors.GetValueOrDefault(name))
                    ? configs.PutConnectorAsync(name, values, target, cancellationToken)
                    : Task.CompletedTask,
            cancellationToken
        );

    public Task DeleteConnectorAsync(string name, CancellationToken cancellationToken) =>
        AsLeaderAsync(
            "Only the leader can delete connector configs.",
            $"remove the config for connector {name} from the config topic",
            () =>
            {
                _ = configs.State.Find(name);
                return configs.RemoveConnectorAsync(name, cancellationToken);
            },
            cancellationToken
        );

    /// <summary>Writes a target state. As in Apache Kafka, any worker can pause and resume, but only the leader can stop.</summary>
    public async Task SetTargetAsync(string name, TargetState target, CancellationToken cancellationToken)
    {
        // The connector may have been created through the leader just now.
        if (!group.IsLeader && !configs.State.Connectors.ContainsKey(name))
            await configs.RefreshAsync(cancellationToken);
        _ = configs.State.Find(name, "Unknown connector ");
        if (target != TargetState.Stopped)
        {
            await SerializeAsync(() => PutTargetAsync(name, target, cancellationToken), cancellationToken);
            return;
        }

        // Both writes run as one queued operation, so that the connector's owner cannot publish tasks between them.
        await AsLeaderAsync(
            "Only the leader can transition connectors to the STOPPED state.",
            $"write 0 task configs for connector {name} to the config topic",
            async () =>
            {
                _ = configs.State.Find(name, "Unknown connector ");
                await configs.PutTasksAsync(name, [], cancellationToken);
                await PutTargetAsync(name, target, cancellationToken);
            },
            cancellationToken
        );
    }

    /// <summary>
    /// Writes task configurations. <paramref name="source"/> is the connector configuration that they were generated from, or null if unknown. The write is
    /// rejected if the connector's current configuration differs from it.
    /// </summary>
    public Task PutTasksAsync(
        string name,
        IReadOnlyDictionary<string, string>? source,
        IReadOnlyList<IReadOnlyDictionary<string, string>> tasks,
        CancellationToken cancellationToken
    ) =>
        AsLeaderAsync(
            "Only the leader may write task configurations.",
            $"write {tasks.Count} task configs for connector {name} to the config topic",
            () =>
            {
                var config = configs.State.Find(name);
                if (tasks.Count > 0 && config.Target == TargetState.Stopped)
                    throw new RestException(400, $"Cannot submit non-empty set of task configs for stopped connector {name}");
                if (tasks.Count > 0 && IsHeld(name))
                    throw new RestException(409, $"The offsets of connector {name} are being modified");
                if (source is not null && !ConfigMaps.AreEqual(source, config.Configs))
                    throw new RestException(409, $"Connector {name} was reconfigured after it generated these task configs");
                return configs.PutTasksAsync(name, tasks, cancellationToken);
            },
            cancellationToken
        );

    /// <summary>
    /// Runs a check on the latest configuration, and then prevents new tasks from being written for the connector until the returned object is disposed.
    /// </summary>
    public Task<IDisposable> HoldTasksAsync(string name, Action check, CancellationToken cancellationToken) =>
        _writes.RunAsync<IDisposable>(async () =>
        {
            await configs.RefreshAsync(cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            check();
            lock (_held)
                _held.Add(name);
            return new Hold(_held, name);
        });

    /// <summary>Runs checks and writes that only the leader may do, with its write privileges (KIP-618).</summary>
    /// <param name="notLeader">The error message if another worker is the leader.</param>
    /// <param name="description">Completes "Failed to ...".</param>
    /// <param name="write">The checks and writes.</param>
    /// <param name="cancellationToken">Skips the write if it has not started yet.</param>
    public Task AsLeaderAsync(string notLeader, string description, Func<Task> write, CancellationToken cancellationToken)
    {
        RequireLeader(notLeader);
        return SerializeAsync(
            async () =>
            {
                RequireLeader(notLeader);
                try
                {
                    await configs.ClaimWritePrivilegesAsync(cancellationToken);
                    await write();
                }
                catch (PrivilegedWriteException error)
                {
                    CoordinatorLogMessages.LeaderFenced(logger, error.Message);
                    throw new ConnectException(
                        $"Failed to {description}; this may be caused by a transient error and the request can be safely retried",
                        error
                    );
                }
            },
            cancellationToken
        );
    }

    /// <summary>Completes when no write is in progress.</summary>
    public Task DrainAsync() => _writes.RunAsync(() => Task.CompletedTask);

    private Task PutTargetAsync(string name, TargetState target, CancellationToken cancellationToken)
    {
        _ = configs.State.Find(name, "Unknown connector ");
        return configs.PutTargetAsync(name, target, cancellationToken);
    }

    private bool IsHeld(string name)
    {
        lock (_held)
            return _held.Contains(name);
    }

    private Task SerializeAsync(Func<Task> write, CancellationToken cancellationToken) =>
        _writes.RunAsync(async () =>
        {
            cancellationToken.ThrowIfCancellationRequested();

            // A cancelled write continues in the background, and the checks of the next one must see its result.
            if (_wasInterrupted && configs is KafkaConfigStore store)
                await store.AwaitPendingWritesAsync(cancellationToken);
            try
            {
                await write();
            }
            finally
            {
                _wasInterrupted = cancellationToken.IsCancellationRequested;
            }
        });

    private sealed class Hold(List<string> held, string name) : IDisposable
    {
        public void Dispose()
        {
            lock (held)
                held.Remove(name);
        }
    }
}
