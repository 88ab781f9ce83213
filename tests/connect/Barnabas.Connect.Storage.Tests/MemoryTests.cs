using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>Measures the managed heap, which does not rely on the task's own accounting.</summary>
[Collection(Alone.Name)]
public sealed class MemoryTests
{
    [Fact]
    public async Task A_Parquet_backfill_into_1000_directories_retains_less_than_twice_the_default_budget()
    {
        const int DefaultBudget = 32 << 20;
        var (store, text) = (new MemoryStore(), new string('x', 2000));
        var task = await TaskDriver.StartAsync(
            store,
            ["format.class=ParquetFormat", "partitioner.class=FieldPartitioner", "partition.field.name=k", "rotate.interval.ms=1000"]
        );
        var values = Enumerable.Range(0, 1000).Select(key => TaskDriver.Json($$"""{"k":{{key}},"text":"{{text}}"}""")).ToList();
        var baseline = GC.GetTotalMemory(forceFullCollection: true);
        while (task.Sink.Usage.RowBytes < 4 * DefaultBudget)
        {
            await task.PutValuesAsync(values);
            if (task.Position % 4000 == 0)
                Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - baseline, long.MinValue, 2 * DefaultBudget);
        }

        task.Clock.Now += TimeSpan.FromDays(1);
        await task.PutAsync();
        Assert.Equal((1000, task.Position), (store.DataFiles.Count, await task.PreCommitAsync()));
        await task.CloseAsync();
    }
}
