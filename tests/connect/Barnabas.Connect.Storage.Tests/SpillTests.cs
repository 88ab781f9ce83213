using Barnabas.Connect.Storage.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>A spill directory that cannot be written. A file at its path makes each new spill file fail, as a full disk does.</summary>
public sealed class SpillTests : IDisposable
{
    private const int Records = 40;

    private readonly MemoryStore _store = new();
    private readonly Datasets _datasets = new();

    public void Dispose() => _datasets.Dispose();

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
