using Barnabas.Connect.Threading;

namespace Barnabas.Connect.Testing.Hosting;

/// <summary>Tracks the started connector and task instances of a harness, and the rules that they have broken. Thread-safe.</summary>
/// <param name="stopTimeout">How long a cancelled call or a stop may take.</param>
/// <param name="log">The log of the harness.</param>
internal sealed class PluginMonitor(TimeSpan stopTimeout, HarnessLog log)
{
    private readonly Lock _gate = new();
    private readonly List<PluginInstance> _instances = [];
    private string? _violation;
    private TaskCompletionSource? _hold;

    public TimeSpan StopTimeout => stopTimeout;

    /// <summary>The instances whose StartAsync was called and whose StopAsync has not returned.</summary>
    public IReadOnlyList<PluginInstance> Instances
    {
        get
        {
            lock (_gate)
                return [.. _instances];
        }
    }

    /// <summary>The first rule that the plugin has broken, or null.</summary>
    public string? Violation => Volatile.Read(ref _violation) ?? Instances.Select(instance => instance.Overdue).FirstOrDefault(overdue => overdue is not null);

    public void Add(PluginInstance instance)
    {
        lock (_gate)
            _instances.Add(instance);
    }

    public void Remove(PluginInstance instance)
    {
        lock (_gate)
            _instances.Remove(instance);
    }

    public void Report(string violation) => Interlocked.CompareExchange(ref _violation, violation, null);

    /// <summary>
    /// Blocks the next non-empty poll or put from returning to the worker. The returned task completes when that call is blocked. The caller must then crash
    /// the worker.
    /// </summary>
    public Task HoldNextBatch()
    {
        var hold = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _hold, hold);
        return hold.Task;
    }

    /// <summary>Called after a poll or put. Never completes if the batch is held.</summary>
    public Task AfterBatchAsync(int records)
    {
        if (records == 0 || Interlocked.Exchange(ref _hold, null) is not { } hold)
            return Task.CompletedTask;
        hold.SetResult();
        return PluginInstance.Never();
    }

    /// <summary>Stops the instances of a crashed worker, because no process exit closes their files and connections.</summary>
    public Task ReleaseCrashedAsync() =>
        Task.WhenAll(
            Instances
                .Where(instance => instance.IsCrashed)
                .Select(async instance =>
                {
                    try
                    {
                        await PluginThreads.RunAsync(instance.ReleaseAsync).WaitAsync(stopTimeout, TimeProvider.System);
                    }
                    catch (Exception error)
                    {
                        // A dead process cannot misbehave, so this is not a violation.
                        log.Add("harness", $"Failed to release the resources of the crashed {instance.Name}: {error.Message}");
                    }

                    Remove(instance);
                })
        );
}
