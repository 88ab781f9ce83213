using Barnabas.Connect.Errors;
using Barnabas.Connect.Storage.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>A log loses its end, and new records with the same or earlier timestamps reuse its offsets. The topic ID does not change.</summary>
public sealed class ReusedOffsetTests
{
    private const long New = 1_000_000;

    private readonly MemoryStore _store = new();

    [Theory]
    [InlineData(400, 100, 250, 300, 0)]
    [InlineData(400, 0, 0, 500, 0)]
    [InlineData(400, 399, 399, 400, 0)]
    [InlineData(20_000, 5000, 5000, 5003, 0)]
    [InlineData(20_000, 1000, 5000, 5003, 2500)]
    [InlineData(20_000, 1000, 19_000, 21_000, 130)]
    public async Task New_records_are_stored_and_few_older_ones_are_repeated(int stored, int groupOffset, int truncatedAt, int end, int maxDuplicates)
    {
        await ConsumeAsync(await StartAsync(0), LogOf(stored, truncatedAt: stored));
        var log = LogOf(end, truncatedAt);

        await ConsumeAsync(await StartAsync(groupOffset), log);

        var values = _store.Lines.ConvertAll(long.Parse);
        Assert.Equal(LogOf(stored, stored).Union(log).Order(), values.Distinct().Order());
        Assert.InRange(values.Count - values.Distinct().Count(), 0, maxDuplicates);
        await ConsumeAsync(await StartAsync(groupOffset), log);
        Assert.Equal(values.Count, _store.Lines.Count);
    }

    [Fact]
    public async Task A_running_task_that_is_rewound_stores_only_the_new_records()
    {
        var task = await StartAsync(0);
        await PollAsync(task, LogOf(10, truncatedAt: 10));
        task.Position = 0;
        await ConsumeAsync(task, LogOf(8, truncatedAt: 6));
        Assert.Equal([.. LogOf(10, 10), New + 6, New + 7], _store.Lines.Select(long.Parse).Order());
    }

    [Fact]
    public async Task A_replay_that_is_interrupted_by_outages_or_has_gaps_stores_nothing_again()
    {
        var log = LogOf(19_999, truncatedAt: 19_999);
        await ConsumeAsync(await StartAsync(0), log, isVisible: offset => offset % 7 != 0);
        var (count, task) = (_store.Lines.Count, await StartAsync(0));
        while (task.Position < log.Length)
        {
            // Compaction has removed further records.
            await PollAsync(task, log, isVisible: offset => offset % 7 != 0 && offset % 5 != 0);
            task.Clock.Now += TimeSpan.FromHours(2);
            await task.PutAsync();
        }
        Assert.Equal((count, log.Length), (_store.Lines.Count, await task.PreCommitAsync(isFinal: true)));
    }

    [Fact]
    public async Task The_group_offset_does_not_pass_unverified_records()
    {
        await ConsumeAsync(await StartAsync(0), LogOf(20_000, truncatedAt: 20_000));
        var task = await StartAsync(5000);
        await PollAsync(task, LogOf(5003, truncatedAt: 5000));
        Assert.Equal(5000, await task.PreCommitAsync(isFinal: true));
    }

    [Fact]
    public async Task New_records_are_stored_once_despite_a_fault_at_any_step()
    {
        await ConsumeAsync(await StartAsync(0), LogOf(2000, truncatedAt: 2000));
        var log = LogOf(1000, truncatedAt: 500);
        for (var failingStep = 0; ; failingStep++)
        {
            var (store, steps) = (new MemoryStore(new(_store.Files, StringComparer.Ordinal)), 0);
            store.Step = () => steps++ == failingStep ? throw new IOException("injected") : Task.CompletedTask;
            var task = await TaskDriver.StartAsync(store, ["flush.size=500"]);
            task.Position = 500;
            while (task.Position < log.Length)
                Assert.True(await Record.ExceptionAsync(() => PollAsync(task, log)) is null or RetriableException);
            Assert.Equal([.. LogOf(2000, 2000), .. log[500..]], store.Lines.Select(long.Parse).Order());
            if (steps <= failingStep)
                return;
        }
    }

    private static long[] LogOf(int end, int truncatedAt) => [.. Enumerable.Range(0, end).Select(offset => offset < truncatedAt ? offset : New + offset)];

    private static async Task PollAsync(TaskDriver task, long[] log, Func<int, bool>? isVisible = null)
    {
        var offsets = Enumerable.Range((int)task.Position, Math.Min(500, log.Length - (int)task.Position));
        await task.PutAsync([.. offsets.Where(isVisible ?? (_ => true)).Select(offset => task.Record(offset, log[offset]) with { Timestamp = 0 })]);
        task.Lag = log.Length - task.Position;
    }

    private static async Task ConsumeAsync(TaskDriver task, long[] log, Func<int, bool>? isVisible = null)
    {
        while (task.Position < log.Length)
        {
            await PollAsync(task, log, isVisible);
            task.Clock.Now += TimeSpan.FromSeconds(10);
            await task.PutAsync();
        }
        Assert.Equal(log.Length, await task.PreCommitAsync(isFinal: true));
    }

    private async Task<TaskDriver> StartAsync(long position)
    {
        var task = await TaskDriver.StartAsync(_store, ["flush.size=3000"]);
        task.Position = position;
        return task;
    }
}
