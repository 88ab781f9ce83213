using System.Text.Json;
using Barnabas.Fms.Readings;

namespace Barnabas.Fms.Simulation;

/// <summary>Computes the current and past readings of the simulated devices. Its only state is the injected faults.</summary>
internal sealed class DeviceFleet(SimulatorOptions options, IReadingSource source, FaultPlan faults, TimeProvider time)
{
    /// <summary>The maximum number of readings per response.</summary>
    public const int MaxReadings = 1_000;

    private const double FailingHeat = 35;
    private const double FailingSpeed = 600;

    private readonly long _intervalMs = (long)options.Interval.TotalMilliseconds;

    public int DeviceCount => options.DeviceCount;

    public bool Has(int device) => device >= 1 && device <= options.DeviceCount;

    /// <summary>Writes the current reading.</summary>
    public void WriteLatest(Utf8JsonWriter writer, int device) => WriteAt(writer, device, NowTick());

    /// <summary>Writes an array of the readings after a time, limited to the history window. If the time is null, writes only the latest.</summary>
    public void WriteAfter(Utf8JsonWriter writer, int device, long? afterMs)
    {
        var last = NowTick();
        var oldest = last - (long)(options.History / options.Interval);
        // Readings are aligned to ticks. A time between two ticks starts at the next one.
        var first = afterMs is { } ms ? Math.Max(Math.Max((ms / _intervalMs) + 1, oldest), 0) : last;
        writer.WriteStartArray();
        for (var tick = first; tick <= last && tick - first < MaxReadings; tick++)
            WriteAt(writer, device, tick);
        writer.WriteEndArray();
    }

    private long NowTick() => time.GetUtcNow().ToUnixTimeMilliseconds() / _intervalMs;

    private void WriteAt(Utf8JsonWriter writer, int device, long tick)
    {
        var values = source.At(device, tick, out var isFail);
        var at = tick * _intervalMs;
        if (faults.IsFailing(device, DateTimeOffset.FromUnixTimeMilliseconds(at)))
        {
            isFail = true;
            for (var measure = 0; measure < Measures.Count; measure++)
                values[measure] += measure < Measures.SensorCount ? FailingHeat : FailingSpeed;
        }

        ReadingWriter.Write(
            writer,
            new SensorReading
            {
                DeviceId = device,
                Values = values,
                IsFail = isFail,
                TimeJson = Times.ToJson(at),
            }
        );
    }
}
