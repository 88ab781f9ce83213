using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Source;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

public sealed class CommitPointMonitorTests(MongoServer server)
{
    [Fact]
    public async Task A_stall_is_reported_until_the_commit_point_moves()
    {
        var database = await server.NewDatabaseAsync();
        await database.InsertAsync("{}");
        using var connection = new MongoConnection(new SourceConfig(server.SourceConfig(database)).Connection, TimeProvider.System, NullLogger.Instance);
        var monitor = new CommitPointMonitor(connection, new SteppingClock(), NullLogger.Instance);
        Assert.Null(await monitor.CheckAsync(default));
        await server.WhileNotReplicatingAsync(async () =>
        {
            await database.Collection().WithWriteConcern(WriteConcern.W1).InsertOneAsync([]);
            using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            while (await monitor.CheckAsync(default) is null)
                deadline.Token.ThrowIfCancellationRequested();
        });
        await database.Collection().WithWriteConcern(WriteConcern.WMajority).InsertOneAsync([]);
        Assert.Null(await monitor.CheckAsync(default));
    }

    // Every check is due, and no request times out.
    private sealed class SteppingClock : TimeProvider
    {
        private long _now;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now += CommitPointMonitor.Interval.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
