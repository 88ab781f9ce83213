using System.Diagnostics.Metrics;

namespace Barnabas.Connect.Storage;

/// <summary>The instruments of a task. Every counter starts at zero, so that a monitor sees its first increase.</summary>
internal sealed class StorageMetrics(Meter meter)
{
    public Counter<long> Records { get; } = Counter(meter, "storage.records", "Records in committed files.");

    public Counter<long> Files { get; } = Counter(meter, "storage.files", "Committed files.");

    public Counter<long> Commits { get; } = Counter(meter, "storage.commits", "Commits of a partition's open files.");

    public Counter<long> BadRecords { get; } = Counter(meter, "storage.bad.records", "Records that the sink rejected.");

    public Counter<long> Failures { get; } = Counter(meter, "storage.failures", "Store failures that were retried, and failed commits before a close.");

    public Gauge<long> BufferedBytes { get; } =
        meter.CreateGauge<long>("storage.buffered.bytes", description: "The size of the uncommitted records, in memory and on disk.");

    private static Counter<long> Counter(Meter meter, string name, string description)
    {
        var counter = meter.CreateCounter<long>(name, description: description);
        counter.Add(0);
        return counter;
    }
}
