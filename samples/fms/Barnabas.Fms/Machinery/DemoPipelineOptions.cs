using Barnabas.Fms.Simulation;
using Barnabas.Fms.Storing;

namespace Barnabas.Fms.Machinery;

/// <summary>Options for the demo pipeline. Port 0 selects a free port.</summary>
public sealed record DemoPipelineOptions
{
    /// <summary>The node's port.</summary>
    public int Port { get; init; } = 9092;

    /// <summary>The port of the Connect worker's REST API.</summary>
    public int ConnectPort { get; init; } = 8083;

    /// <summary>The port of the node's web console; null for no console.</summary>
    public int? ConsolePort { get; init; }

    /// <summary>The simulator's port.</summary>
    public int SimulatorPort { get; init; } = 8000;

    /// <summary>The directory for the node's data and log; null for a temporary directory that is deleted on exit.</summary>
    public string? DataFolder { get; init; }

    /// <summary>An existing database; null to start a private PostgreSQL server, or to use SQLite if PostgreSQL is not installed.</summary>
    public SensorStore? Store { get; init; }

    /// <summary>Whether to use SQLite even if PostgreSQL is installed.</summary>
    public bool PrefersSqlite { get; init; }

    /// <summary>The simulator's options.</summary>
    public SimulatorOptions Simulator { get; init; } = new();

    /// <summary>The API polling interval.</summary>
    public TimeSpan CollectInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether the HTTP source collects readings. If false, the caller produces them.</summary>
    public bool CollectsReadings { get; init; } = true;

    /// <summary>The keywords that the filter matches.</summary>
    public IReadOnlyList<string> Keywords { get; init; } = ["CRITICAL"];
}
