using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>A client workload in a <see cref="Trial"/>. It runs until the trial ends, then verifies the stored records.</summary>
internal abstract class Actor(Trial trial, string name)
{
    internal Task Done { get; private set; } = Task.CompletedTask;

    protected Trial Trial => trial;

    protected string Name => name;

    internal void Start()
    {
        var process = trial.World.NewProcess(name);
        Done = process.RunAsync(() => RunAsync(process, trial.Client(process)));
    }

    public override string ToString() => name;

    /// <summary>Creates the resources that this client needs, before faults are injected.</summary>
    internal virtual Task PrepareAsync(AdminClient admin) => Task.CompletedTask;

    /// <summary>Compares the final topic contents with the responses that this client received.</summary>
    internal virtual void Check(IReadOnlyList<Stored> stored) { }

    /// <summary>Runs the workload until <see cref="Trial.IsOver"/>, then shuts down.</summary>
    protected abstract Task RunAsync(SimulatedProcess process, ClientEnvironment environment);
}
