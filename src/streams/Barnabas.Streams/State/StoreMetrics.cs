using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.State;

/// <summary>The gauges of all open stores of the process. Collecting them does not wait for a task. Thread-safe.</summary>
internal static class StoreMetrics
{
    private static readonly ConditionalWeakTable<TaskStore, StreamTask> Open = [];
    private static readonly Meter Meter = new(StreamsTelemetry.Name);

    static StoreMetrics()
    {
        AddGauge("keys", "{key}", "The estimated number of keys in a store.", store => store.Size.Keys);
        AddGauge("disk.usage", "By", "The size of a store's table files.", store => store.Size.DiskBytes);
        AddGauge("memory.usage", "By", "The size of a store's record cache, entry buffer and memtables.", store => store.Size.MemoryBytes);
        AddGauge("changelog.lag", "{record}", "The changelog offsets that a restoring or standby store lacks.", store => store.Changelog?.Lag ?? 0);
        Meter.CreateObservableGauge("kafka.streams.block.cache.usage", BlockCaches, "By", "The usage of RocksDB's block cache, including memtables.");
    }

    public static void Add(TaskStore store, StreamTask task) => Open.Add(store, task);

    public static void Remove(TaskStore store) => Open.Remove(store);

    private static void AddGauge(string name, string unit, string description, Func<TaskStore, long> measure) =>
        Meter.CreateObservableGauge(
            "kafka.streams.store." + name,
            () =>
                Open.Select(open => new Measurement<long>(
                    measure(open.Key),
                    new("application.id", open.Value.ApplicationId),
                    new("task.id", open.Value.Id),
                    new("store", open.Key.Definition.Name)
                )),
            unit,
            description
        );

    private static IEnumerable<Measurement<long>> BlockCaches() =>
        Open.Where(open => open.Key.IsOnDisk)
            .GroupBy(open => open.Value.ApplicationId, open => open.Key.Engine!)
            .Select(engines => new Measurement<long>(
                engines.Distinct().Sum(engine => engine.SharedMemoryBytes(engines.Key)),
                new KeyValuePair<string, object?>("application.id", engines.Key)
            ));
}
