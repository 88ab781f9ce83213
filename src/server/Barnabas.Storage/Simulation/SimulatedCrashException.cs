namespace Barnabas.Storage.Simulation;

/// <summary>Thrown when the simulated machine loses power. Only the simulation may catch it.</summary>
public sealed class SimulatedCrashException : Exception
{
    /// <summary>Creates the exception.</summary>
    public SimulatedCrashException()
        : base("The simulated machine lost power") { }
}
