using Barnabas.Fms.Readings;

namespace Barnabas.Fms.Watching;

/// <summary>The latest state of a device.</summary>
internal sealed class DeviceRow
{
    public required int DeviceId { get; init; }

    public bool IsCritical { get; set; }

    public bool IsFail { get; set; }

    public string Time { get; set; } = "";

    /// <summary>A description of the exceeded thresholds; empty if there are none.</summary>
    public string Alerts { get; set; } = "";

    public Measures Averages;

    public long Readings { get; set; }

    public long Critical { get; set; }
}
