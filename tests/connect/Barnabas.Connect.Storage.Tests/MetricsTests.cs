using System.Diagnostics.Metrics;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Storage.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

public sealed class MetricsTests
{
    [Fact]
    public async Task A_task_counts_committed_records_once_despite_a_retry()
    {
        using var meter = new Meter("test");
        using var listener = new MeterListener();
        Dictionary<string, long> values = [];
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, _, _) => values[instrument.Name] = value + (instrument is Counter<long> ? values.GetValueOrDefault(instrument.Name) : 0)
        );
        listener.Start();

        var store = new MemoryStore();
        var task = await TaskDriver.StartAsync(store, ["flush.size=2"], isTolerant: true, meter: meter);
        Assert.Equal([0, 0, 0, 0, 0], values.Values);
        await task.PutJsonAsync("0");
        store.Step = () => throw new IOException("down");
        await Assert.ThrowsAsync<RetriableException>(() => task.PutJsonAsync(null, "2", "3"));
        store.Step = () => Task.CompletedTask;
        await task.PutJsonAsync(null, "2", "3");

        string[] names = ["records", "files", "commits", "bad.records", "failures", "buffered.bytes"];
        Assert.Equal([2, 1, 1, 1, 1, 2], names.Select(name => values[$"storage.{name}"]));
        await task.CloseAsync();
        Assert.Equal([3, 2, 2, 1, 1, 0], names.Select(name => values[$"storage.{name}"]));
    }
}
