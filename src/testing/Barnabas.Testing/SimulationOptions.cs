namespace Barnabas.Testing;

/// <summary>Options for a <see cref="Simulation"/>, in addition to the cluster options.</summary>
public sealed record SimulationOptions : TestClusterOptions
{
    /// <summary>Whether random faults are injected from the start. If false, only the scenario injects faults.</summary>
    public bool HasFaults { get; init; } = true;

    /// <summary>The time limit of the scenario, in virtual time.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromHours(1);
}
