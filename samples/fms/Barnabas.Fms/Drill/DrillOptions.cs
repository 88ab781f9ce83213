using Barnabas.Fms.Machinery;

namespace Barnabas.Fms.Drill;

/// <summary>Options for the failure drill.</summary>
public sealed record DrillOptions
{
    /// <summary>The pipeline's options.</summary>
    public required DemoPipelineOptions Plant { get; init; }

    /// <summary>How long each outage lasts.</summary>
    public TimeSpan Outage { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The maximum time to catch up after each outage.</summary>
    public TimeSpan CatchUp { get; init; } = TimeSpan.FromSeconds(60);
}
