namespace Barnabas.Testing;

/// <summary>A scenario failed. The message includes the seed, the cause and the most recent events. The inner exception is the cause.</summary>
public sealed class SimulationException : Exception
{
    internal SimulationException(int seed, Exception reason, IEnumerable<string> lastEvents)
        : base(string.Join(Environment.NewLine, [$"Seed {seed}: {reason.Message}", "Recent events:", .. lastEvents]), reason) => Seed = seed;

    /// <summary>The seed that reproduces the run.</summary>
    public int Seed { get; }
}
