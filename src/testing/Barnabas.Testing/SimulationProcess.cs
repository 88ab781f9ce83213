using Barnabas.Client;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing;

/// <summary>
/// A client process in a <see cref="Simulation"/>, such as a service instance. It can be killed at any time, after which none of its code runs, not even
/// <c>finally</c> blocks. Objects outside the process survive it, so they can stand for an external database.
/// </summary>
public sealed class SimulationProcess
{
    private static readonly TimeSpan MaxDowntime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(1);

    private readonly Simulation _simulation;
    private readonly Network.Machine _machine;
    private readonly Func<ClientEnvironment, Task> _work;
    private readonly TaskCompletionSource _completion = new();
    private SimulatedProcess _process;

    internal SimulationProcess(Simulation simulation, Network.Machine machine, Func<ClientEnvironment, Task> work)
    {
        _simulation = simulation;
        _machine = machine;
        _work = work;
        _process = Begin();
    }

    /// <summary>The name of the process, which is also its host name.</summary>
    public string Name => _machine.Host;

    /// <summary>Completes when the work has returned.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Kills the process, like <c>kill -9</c>. It stays down until <see cref="Restart"/>.</summary>
    public void Kill()
    {
        if (_process.IsDead)
            return;
        _simulation.Tell(Name, "is killed");
        _process.Kill();
        _machine.EndProcess();
    }

    /// <summary>Suspends the process, like a long garbage collection pause, until <see cref="Resume"/>.</summary>
    public void Pause()
    {
        if (_process.IsDead || _process.IsPaused)
            return;
        _simulation.Tell(Name, "hangs");
        _process.Pause();
    }

    /// <summary>Resumes a paused process.</summary>
    public void Resume()
    {
        if (_process.IsDead || !_process.IsPaused)
            return;
        _simulation.Tell(Name, "resumes");
        _process.Resume();
    }

    /// <summary>Restarts the work in a new process, unless it has completed. A running process is killed first.</summary>
    public void Restart()
    {
        if (_completion.Task.IsCompleted)
            return;
        Kill();
        _process = Begin();
    }

    /// <summary>Injects a random fault and schedules the recovery.</summary>
    internal void InjectFault(Random random)
    {
        if (_process.IsDead || _process.IsPaused || _completion.Task.IsCompleted)
            return;
        var (struck, absence) = (_process, MaxDowntime * random.NextDouble());
        if (random.Next(3) == 0)
        {
            Pause();
            _simulation.After(absence, () =>
            {
                if (_process == struck)
                    Resume();
            });
            return;
        }
        Kill();
        _simulation.After(absence, () =>
        {
            if (_process == struck)
                Restart();
        });
    }

    /// <summary>Resumes the process if it is paused, and restarts it if it is dead.</summary>
    internal void Recover()
    {
        Resume();
        if (_process.IsDead)
            Restart();
    }

    private SimulatedProcess Begin()
    {
        _simulation.Tell(Name, "starts");
        var (process, environment) = _simulation.NewProcess(_machine);
        process.Do(async () =>
        {
            try
            {
                await _work(environment);
                _completion.TrySetResult();
            }
            catch (KafkaException e)
            {
                _simulation.Tell(Name, $"ends: {e.GetType().Name}: {e.Message}");
                process.Kill();
                _machine.EndProcess();
                _simulation.After(RestartPause, () =>
                {
                    if (_process == process)
                        Restart();
                });
            }
#pragma warning disable CA1031 // Any other exception fails the simulation.
            catch (Exception e)
#pragma warning restore CA1031
            {
                _simulation.Fail(e);
            }
        });
        return process;
    }
}
