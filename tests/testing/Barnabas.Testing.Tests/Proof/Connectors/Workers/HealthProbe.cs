using Barnabas.Client;
using Barnabas.Testing.Tests.Proof.Operations;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>Calls <c>/health</c> while the faults last, and compares the result with the faults that the worker is under.</summary>
internal sealed class HealthProbe(ConnectTrial trial) : Actor(trial, "probe")
{
    /// <summary>The time within which a worker must report that it cannot reach the brokers.</summary>
    internal static TimeSpan DetectionTime(ConnectTrial trial) => trial.Settings.SessionTimeout + TimeSpan.FromSeconds(12);

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        var rest = new RestClient(trial, process);
        while (!trial.IsOver || trial.Cluster.Network.HasCuts)
        {
            var worker = trial.Workers.FirstOrDefault(worker => worker.IsolatedFor > TimeSpan.Zero) ?? environment.Random.Pick(trial.Workers);
            var isolatedFor = worker.IsolatedFor;
            var response = await rest.CallAsync(worker, "GET", "/health");
            if (trial.Settings.Faults == FaultLevel.None)
                trial.Hold(Invariant.HealthIsTrue, response.IsSuccess, $"{worker} has no fault, but /health returned {response.Status} {response.Body}");
            if (isolatedFor > DetectionTime(trial) && worker.IsolatedFor >= isolatedFor)
                trial.Hold(Invariant.HealthIsTrue, !response.IsSuccess, $"{worker} is healthy after {isolatedFor.TotalSeconds:0.0} s without brokers");
            await rest.DelayAsync(environment.Random.UpToSeconds(3));
        }
    }
}
