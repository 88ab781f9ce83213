using Barnabas.Connect.Errors;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Protocol;
using static Barnabas.Connect.Tests.Support.SinkRig;

namespace Barnabas.Connect.Tests;

/// <summary>A sink's commits, and how it notices retention, restores and open transactions.</summary>
public sealed class SinkLogChangeTests
{
    [Theory]
    [InlineData(0, 9)]
    [InlineData(2, 9)]
    [InlineData(2, 12)]
    public Task Records_that_are_deleted_during_a_stop_are_counted_once(int delivered, int logStart) =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(U0, delivered);
            var first = rig.Start(new() { Topics = ["u"], HasDefaultInterval = true });
            await rig.AwaitCommittedAsync(U0, delivered);
            await first.StopWorkerAsync();
            await rig.WriteAsync(U0, 12 - delivered);
            await DeleteAsync(rig, logStart);

            var blocked = rig.Start(new() { Topics = ["u"], On = (_, method) => method == "put" ? throw new RetriableException("down") : Task.CompletedTask });
            await rig.AdvanceAsync(10);
            await blocked.StopWorkerAsync();
            rig.Start(new() { Topics = ["u"], HasDefaultInterval = true });
            await rig.AwaitCommittedAsync(U0, 12);
            await rig.AdvanceAsync(10);

            Assert.Equal(logStart - delivered, rig.Lost?.Count);
            Assert.StartsWith($"Offsets {delivered} to {logStart - 1} of u-0 were deleted", rig.Lost!.LastReason, StringComparison.Ordinal);
        });

    [Fact]
    public Task An_open_transaction_is_reported_and_its_aborted_records_are_neither_lag_nor_lost() =>
        RunAsync(async rig =>
        {
            await using var producer = await rig.BeginTransactionAsync(U0);
            var sink = rig.Start(new() { Topics = ["u"], HasDefaultInterval = true });
            await rig.UntilAsync(() => sink.WaitsFor.Contains("an open transaction to end, which blocks u-0 at offset 0", StringComparison.Ordinal));

            await producer.AbortTransactionAsync();
            await rig.AwaitCommittedAsync(U0, 2);
            await rig.UntilAsync(() => sink.WaitsFor.Length == 0);
            await sink.StopWorkerAsync();
            await DeleteAsync(rig, 2);
            rig.Start(new() { Topics = ["u"] });
            await rig.AdvanceAsync(10);

            Assert.Empty(sink.Flushed);
            Assert.Null(rig.Lost);
        });

    [Fact]
    public Task By_default_a_sink_commits_within_a_second_and_is_not_flushed_while_idle() =>
        RunAsync(async rig =>
        {
            var sink = rig.Start(new() { Topics = ["u"], HasDefaultInterval = true });
            await rig.AwaitCommittedAsync(U0, 0);
            for (var offset = 1; offset <= 3; offset++)
            {
                await rig.WriteAsync(U0, 1);
                await rig.AdvanceAsync(1);
                Assert.Equal(offset, sink.Flushed.Count);
            }

            await rig.AwaitCommittedAsync(U0, 3);
            var calls = sink.Calls.Count;
            await rig.AdvanceAsync(30);
            Assert.Equal(calls, sink.Calls.Count);
        });

    [Theory]
    [InlineData(true, 0.01, 1)]
    [InlineData(true, 0.5, 10)]
    [InlineData(true, 30, 60)]
    [InlineData(false, 30, 1)]
    public void Slow_flushes_extend_only_the_default_interval(bool isDefault, double flushSeconds, int intervalSeconds)
    {
        var schedule = new FlushSchedule(TimeSpan.FromSeconds(1), isDefault);

        schedule.OnFlushed(TimeSpan.FromSeconds(flushSeconds));

        Assert.Equal(TimeSpan.FromSeconds(intervalSeconds), schedule.Interval);
    }

    private static async Task DeleteAsync(SinkRig rig, long before) =>
        Assert.True((await rig.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [U0] = before }))[U0].IsSuccess);
}
