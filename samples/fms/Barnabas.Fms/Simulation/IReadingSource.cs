using Barnabas.Fms.Readings;

namespace Barnabas.Fms.Simulation;

/// <summary>Computes device measurements as a pure function of time, so no history is stored.</summary>
internal interface IReadingSource
{
    /// <summary>Returns a device's measurements at a tick.</summary>
    /// <param name="device">The device id, starting at 1.</param>
    /// <param name="tick">The number of intervals since the Unix epoch.</param>
    /// <param name="isFail">Whether it has failed.</param>
    Measures At(int device, long tick, out bool isFail);
}
