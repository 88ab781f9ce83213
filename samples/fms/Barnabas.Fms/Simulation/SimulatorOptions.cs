namespace Barnabas.Fms.Simulation;

/// <summary>Options for the simulated factory.</summary>
public sealed record SimulatorOptions
{
    /// <summary>The number of devices. Ids start at 1.</summary>
    public int DeviceCount { get; init; } = 5;

    /// <summary>The interval between a device's readings.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The noise seed. The same seed produces the same readings at the same times.</summary>
    public int Seed { get; init; } = 1;

    /// <summary>The directory of CSV files to replay; null to generate readings.</summary>
    public string? SensorFolder { get; init; }

    /// <summary>How far back readings can be requested.</summary>
    public TimeSpan History { get; init; } = TimeSpan.FromMinutes(10);
}
