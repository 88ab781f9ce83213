namespace Barnabas.Fms.Readings;

/// <summary>One reading of a device. Its timestamp is a slice of the source JSON.</summary>
internal ref struct SensorReading
{
    public int DeviceId;

    public Measures Values;

    /// <summary>Whether the device reports a failure.</summary>
    public bool IsFail;

    /// <summary>The raw JSON timestamp, including its quotes; empty if absent.</summary>
    public ReadOnlySpan<byte> TimeJson;
}
