using Barnabas.Fms.Readings;

namespace Barnabas.Fms.Analysis;

/// <summary>Analyses the readings of one partition in order. Uses no clock and no I/O. Not thread-safe.</summary>
internal sealed class DeviceAnalyser(AnalysisOptions options)
{
    /// <summary>The maximum number of tracked devices, which keeps a producer from causing unbounded memory use.</summary>
    public const int MaxDevices = 100_000;

    private readonly Dictionary<int, MovingAverage[]> _devices = [];

    public int DeviceCount => _devices.Count;

    public ReadingAnalysis Analyse(in SensorReading reading)
    {
        var averages = AveragesOf(reading.DeviceId);
        var analysis = default(ReadingAnalysis);
        for (var at = 0; at < Measures.Count; at++)
        {
            analysis.Averages[at] = averages[at].Add(reading.Values[at]);
            if (reading.Values[at] > ThresholdOf(at))
                analysis.Exceeded |= 1 << at;
        }

        analysis.IsCritical = reading.IsFail || analysis.Exceeded != 0;
        return analysis;
    }

    public double ThresholdOf(int measure) => measure < Measures.SensorCount ? options.SensorThreshold : options.MotorThreshold;

    private MovingAverage[] AveragesOf(int device)
    {
        if (_devices.TryGetValue(device, out var averages))
            return averages;
        // At the limit, reset all averages. This trades accuracy for bounded memory.
        if (_devices.Count == MaxDevices)
            _devices.Clear();
        averages = new MovingAverage[Measures.Count];
        for (var at = 0; at < averages.Length; at++)
            averages[at] = new MovingAverage(options.WindowReadings);
        return _devices[device] = averages;
    }
}
