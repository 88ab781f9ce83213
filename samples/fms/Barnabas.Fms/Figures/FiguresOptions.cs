namespace Barnabas.Fms.Figures;

/// <summary>Options for the pipeline benchmark.</summary>
public sealed record FiguresOptions
{
    /// <summary>The number of readings in the throughput test.</summary>
    public int Readings { get; init; } = 2_000_000;

    /// <summary>The rate of the latency test, in readings per second. Defaults to the throughput goal.</summary>
    public int PacedPerSecond { get; init; } = 10_000;

    /// <summary>The duration of the latency test.</summary>
    public TimeSpan PacedDuration { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The number of readings in the storage test; 0 skips it.</summary>
    public int StoredReadings { get; init; } = 300_000;

    /// <summary>The number of devices.</summary>
    public int Devices { get; init; } = 100;

    /// <summary>Partitions of each topic.</summary>
    public int Partitions { get; init; } = 2;
}
