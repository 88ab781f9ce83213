using Barnabas.Testing.Tests.Proof.Operations;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>Kills, restarts, pauses and isolates workers and brokers until the trial is over. Each fault ends after a time that the seed chooses.</summary>
internal sealed class InfrastructureFaults(ConnectTrial trial)
{
    private const int MaxFaults = 8;

    private readonly Random _random = trial.World.NewRandom();
    private int _count;

    internal void ScheduleNext()
    {
        if (trial.Settings.Faults == FaultLevel.None || _count++ == MaxFaults)
            return;
        trial.World.After(_random.UpToSeconds(6), () =>
        {
            if (trial.IsOver)
                return;
            Inject(_random.Pick(trial.Workers), _random.Pick(trial.Cluster.Nodes));
            ScheduleNext();
        });
    }

    private void Inject(SimulatedWorker worker, SimulatedNode broker)
    {
        var duration = trial.Settings.SessionTimeout * (2.5 * _random.NextDouble());
        switch (_random.Next(trial.Settings.Faults == FaultLevel.All ? 9 : 2))
        {
            case 0:
                worker.Kill(restartAfter: duration * _random.NextDouble());
                break;
            case 1:
                worker.StopGracefully(restartAfter: duration * _random.NextDouble());
                break;
            case 2 or 3 or 4:
                worker.Pause(duration);
                break;
            case 5:
                worker.Isolate(_random.OneIn(4) ? HealthProbe.DetectionTime(trial) + duration : duration, fromBrokers: true, _random.OneIn(2));
                break;
            case 6:
                worker.Isolate(duration, fromBrokers: _random.OneIn(2), fromWorkers: true);
                break;
            case 7 when broker.Node is not null && !broker.Process.IsPaused:
                broker.Kill();
                EndBrokerFault(duration * _random.NextDouble(), broker.Start);
                break;
            case 8 when broker.Node is not null && !broker.Process.IsPaused:
                broker.Pause();
                EndBrokerFault(duration, broker.Resume);
                break;
        }
    }

    // A broker that does not respond isolates all workers from the partitions and coordinators that it leads.
    private void EndBrokerFault(TimeSpan duration, Action end)
    {
        foreach (var worker in trial.Workers)
            worker.Disturb(duration);
        trial.World.After(duration, end);
    }
}
