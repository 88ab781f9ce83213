using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Streams.Groups;
using Barnabas.Streams.State;
using Microsoft.Extensions.Logging;

namespace Barnabas.Streams.Running;

/// <summary>The state that an instance keeps on disk between runs: its process ID and the stores of current and former tasks. Thread-safe.</summary>
internal sealed class LocalState : IDisposable
{
    private static readonly TimeSpan MinCleanupInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxCleanupInterval = TimeSpan.FromMinutes(10);

    private readonly StreamsOptions _options;
    private readonly ILogger _logger;

    // Null if no store is on disk.
    private readonly StoreEngine? _engine;
    private readonly IDisposable? _processIdLock;

    /// <exception cref="ConfigException">The engine has options for a store that does not exist.</exception>
    /// <exception cref="StateStoreException">The state directory is not writable.</exception>
    public LocalState(Topology topology, StreamsOptions options, Uuid newProcessId, ILogger logger)
    {
        (_options, _logger, ProcessId) = (options, logger, newProcessId);
        if (options.StoreEngine?.ConfiguredStores.FirstOrDefault(name => !topology.Stores.ContainsKey(name)) is { } unknown)
            throw new ConfigException($"Options are set for unknown store {unknown}; the topology's stores are [{string.Join(", ", topology.Stores.Keys)}].");
        if (options.StoreEngine is null or MemoryStores || topology.Stores.Values.All(store => store.IsInMemory))
            return;
        _engine = options.StoreEngine;
        if (_engine.LockProcessId(options.ApplicationId, newProcessId) is { } locked)
            (ProcessId, _processIdLock) = locked;
        else
            StateLogMessages.SharedDirectory(logger, options.ApplicationId);
        try
        {
            if (_processIdLock is not null && _engine is IStoreDirectories directories)
                MoveRenumberedStores(topology, directories);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public Uuid ProcessId { get; }

    /// <summary>The tasks that have stores on disk. Each task maps to the sum of its stores' checkpointed offsets.</summary>
    public IEnumerable<(TaskId Task, long Offsets)> Tasks() =>
        from task in ListTasks()
        let id = TaskId.TryParse(task.Key)
        where id is not null
        select (id!.Value, task.Value);

    /// <summary>Deletes the stores of tasks that have not been open for state.cleanup.delay.ms, until it is stopped.</summary>
    /// <param name="isSettled">Whether the instance has all its tasks. During a rebalance, any task may still come back.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stop">Stops it.</param>
    public async Task CleanUpAsync(Func<bool> isSettled, TimeProvider time, CancellationToken stop)
    {
        var interval = TimeSpan.FromTicks(Math.Clamp(_options.StateCleanupDelay.Ticks, MinCleanupInterval.Ticks, MaxCleanupInterval.Ticks));
        while (_engine is not null && !stop.IsCancellationRequested)
        {
            await Task.Delay(interval, time, stop).Ended();
            foreach (var task in ListTasks().Keys.TakeWhile(_ => isSettled()))
                DeleteIfUnused(_engine, task);
        }
    }

    public void Dispose() => _processIdLock?.Dispose();

    // Adding or removing a sub-topology changes the IDs of the tasks after it. A store is identified by its name and partition.
    private void MoveRenumberedStores(Topology topology, IStoreDirectories directories)
    {
        var parts = topology
            .Subtopologies()
            .Where(part => !part.IsGlobal)
            .SelectMany(part => topology.StoresOf(part).Select(store => (store, part.Id)))
            .Where(one => !one.store.IsGlobal && !one.store.IsInMemory)
            .ToLookup(one => one.store.Name, one => one.Id);
        foreach (var (task, _) in Tasks().ToList())
        {
            var from = $"{task.Part}_{task.Partition}";
            foreach (var (store, _) in directories.ListStores(_options.ApplicationId, from))
            {
                if (parts[store].ToList() is not [var part] || part == task.Part)
                    continue;
                var to = $"{part}_{task.Partition}";
                if (directories.TryMove(_options.ApplicationId, store, from, to))
                    RunningLogMessages.StoreMoved(_logger, store, from, to);
            }
        }
    }

    private IReadOnlyDictionary<string, long> ListTasks()
    {
        try
        {
            return _engine?.ListTasks(_options.ApplicationId) ?? new Dictionary<string, long>();
        }
        catch (StateStoreException error)
        {
            StateLogMessages.NotListed(_logger, _options.ApplicationId, error);
            return new Dictionary<string, long>();
        }
    }

    private void DeleteIfUnused(StoreEngine engine, string task)
    {
        try
        {
            var stores = (engine as IStoreDirectories)?.ListStores(_options.ApplicationId, task) ?? [];
            if (!engine.DeleteIfUnused(_options.ApplicationId, task, _options.StateCleanupDelay))
                return;
            StateLogMessages.Deleted(_logger, task, _options.ApplicationId, _options.StateCleanupDelay);
            foreach (var store in stores.Where(store => store.IsOnlyCopy))
                RunningLogMessages.OnlyCopyDeleted(_logger, store.Name, task, _options.StateCleanupDelay);
        }
        catch (StateStoreException error)
        {
            StateLogMessages.NotDeleted(_logger, task, _options.ApplicationId, error);
        }
    }
}
