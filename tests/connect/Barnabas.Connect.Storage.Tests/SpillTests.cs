using Barnabas.Connect.Sdk;
using Barnabas.Connect.Storage.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>A spill directory that cannot be written. A file at its path makes each new spill file fail, as a full disk does.</summary>
public sealed class SpillTests : IDisposable
{
    private const int Records = 40;

    private readonly MemoryStore _store = new();
    private readonly Datasets _datasets = new();

    public void Dispose() => _datasets.Dispose();

    [Theory]
    [InlineData("name=test", 0, 300_000)]
    [InlineData("buffer.memory.bytes=33554432", 2_000_000, 3_000_000)]
    public async Task A_small_memory_share_lowers_only_the_default_buffer(string setting, int minBytes, int maxBytes)
    {
        var values = Enumerable.Range(0, 20).Select(n => $"{n:D2}{new string('x', 100_000)}").ToList();
        var task = await TaskDriver.StartAsync(_store, ["format.class=StringFormat", setting], memory: TaskMemory.Of(8 << 20, TimeProvider.System));

        await task.PutValuesAsync(values);

        Assert.InRange(task.Sink.Usage.MemoryBytes, minBytes, maxBytes);
        await task.CloseAsync();
        Assert.Equal(values, _store.Lines);
    }

    // With 30 records first, the rows are already spilled, and the encoded file is what fails.
    [Theory]
    [InlineData(0, 400_000)]
    [InlineData(0, 1024)]
    [InlineData(30, 400_000)]
    public async Task An_unusable_spill_directory_causes_early_commits_without_losing_records(int recordsBeforeFailure, int memoryBytes)
    {
        var directory = Path.Join(_datasets.Root, "spill");
        var values = Enumerable.Range(0, Records).Select(n => $"{n:D2}{new string('x', 100_000)}").ToList();
        var task = await TaskDriver.StartAsync(
            _store,
            ["format.class=StringFormat", $"flush.size={Records}", $"buffer.memory.bytes={memoryBytes}", $"buffer.spill.dir={directory}"]
        );
        Directory.CreateDirectory(directory);
        await task.PutValuesAsync(values.Take(recordsBeforeFailure));
        Directory.Delete(directory);
        await File.WriteAllTextAsync(directory, "");
        for (var puts = 0; task.Position < Records; puts++)
        {
            Assert.InRange(puts, 0, 5);
            await task.PutValuesAsync(values.Skip((int)task.Position));
            Assert.InRange(await task.PreCommitAsync(), 0, _store.Lines.Count);
        }

        await task.CloseAsync();
        Assert.Equal(values, _store.Lines);
        Assert.Contains(task.Warnings, text => text.Contains(directory, StringComparison.Ordinal));
    }
}
