namespace Barnabas.Fms.Analysis;

/// <summary>The analyser's thresholds and window size.</summary>
public sealed record AnalysisOptions
{
    /// <summary>The sensor value above which an alert is raised.</summary>
    public double SensorThreshold { get; init; } = 90;

    /// <summary>The motor speed above which an alert is raised, in RPM.</summary>
    public double MotorThreshold { get; init; } = 1500;

    /// <summary>How many readings a moving average covers.</summary>
    public int WindowReadings { get; init; } = 10;
}
