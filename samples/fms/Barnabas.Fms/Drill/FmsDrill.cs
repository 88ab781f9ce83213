using System.Data.Common;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Readings;

namespace Barnabas.Fms.Drill;

/// <summary>
/// The failure drill: takes the API down, kills the broker and its Connect worker, and crashes the database. The pipeline must recover automatically each time.
/// Finally, the readings are counted at every stage.
/// </summary>
public static class FmsDrill
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);

    /// <summary>Runs the drill.</summary>
    /// <returns>Whether nothing was lost.</returns>
    /// <exception cref="FmsException">A component fails to start, or the pipeline does not catch up.</exception>
    public static async Task<bool> RunAsync(FmsContext world, DrillOptions options, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(world);
        ArgumentNullException.ThrowIfNull(options);
        await using var plant = await DemoPipeline.StartAsync(world, options.Plant, stop);
        var drill = new Run(world, options, plant);
        await drill.AwaitCaughtUpAsync("the pipeline runs", stop);
        await Task.Delay(SettleTime, world.Time, stop);
        await drill.OutageAsync("API down", () => drill.SetApiDown(true), () => drill.SetApiDown(false), stop);
        await drill.OutageAsync("broker and Connect worker killed (kill -9)", plant.Node.KillAsync, () => plant.Node.StartAsync(stop), stop);
        if (plant.PostgreSql is { } database)
            await drill.OutageAsync("database crashed", () => database.CrashAsync(stop), () => database.StartAgainAsync(stop), stop);
        else
            await world.WriteLineAsync("database: outage skipped because SQLite has no server; install PostgreSQL to test it");
        return await drill.CountAsync(stop);
    }

    private sealed class Run(FmsContext world, DrillOptions options, DemoPipeline plant)
    {
        public Task SetApiDown(bool isDown)
        {
            plant.Simulator.Faults.IsDown = isDown;
            return Task.CompletedTask;
        }

        public async Task OutageAsync(string what, Func<Task> begin, Func<Task> end, CancellationToken stop)
        {
            await world.WriteLineAsync($"{what} for {options.Outage.TotalSeconds:0.#} s ...");
            await begin();
            await Task.Delay(options.Outage, world.Time, stop);
            await end();
            var back = world.Time.GetTimestamp();
            await AwaitCaughtUpAsync($"the pipeline catches up after \"{what}\"", stop);
            await world.WriteLineAsync($"... caught up {world.Time.GetElapsedTime(back).TotalSeconds:0.0} s after the outage ended");
            await Task.Delay(SettleTime, world.Time, stop);
        }

        /// <summary>Waits until the current readings have been stored and analysed.</summary>
        public async Task AwaitCaughtUpAsync(string what, CancellationToken stop)
        {
            var now = NowMs();
            await Waiting.UntilAsync(
                what,
                options.CatchUp,
                world.Time,
                async () => await IsStoredAsync(now, stop) && plant.Analyser.Written >= plant.Analyser.Read && plant.Analyser.Read > 0,
                stop
            );
        }

        public async Task<bool> CountAsync(CancellationToken stop)
        {
            var intervalMs = (long)options.Plant.Simulator.Interval.TotalMilliseconds;
            var until = NowMs() / intervalMs * intervalMs;
            await AwaitCaughtUpAsync("the last readings are stored", stop);
            DeliveryCount alerts = new(intervalMs, until),
                data = new(intervalMs, until),
                store = new(intervalMs, until);
            await TopicTimes.ReadAsync(plant.Servers, FmsTopics.SensorData, isAlerts: false, data.Add, world.Environment, stop);
            await Waiting.UntilAsync(
                "each reading has its alert",
                options.CatchUp,
                world.Time,
                async () =>
                {
                    alerts = new DeliveryCount(intervalMs, until);
                    await TopicTimes.ReadAsync(plant.Servers, FmsTopics.SensorAlerts, isAlerts: true, alerts.Add, world.Environment, stop);
                    return alerts.Unique >= data.Unique;
                },
                stop
            );
            foreach (var (device, time) in await plant.Store.TimesAsync(stop))
                if (Times.TryParse(time, out var ms))
                    store.Add(device, ms);
            return await ReportAsync([("sensor-data", data), ("sensor-alerts", alerts), (plant.Store.IsPostgreSql ? "PostgreSQL" : "SQLite", store)]);
        }

        private async Task<bool> ReportAsync(IReadOnlyList<(string Name, DeliveryCount Count)> stages)
        {
            var devices = Enumerable.Range(1, options.Plant.Simulator.DeviceCount).ToList();
            var lost = 0L;
            await world.WriteLineAsync($"\n{"stage", -16}{"readings", 10}{"duplicates", 12}{"lost", 8}");
            foreach (var (name, count) in stages)
            {
                var missing = devices.Sum(device => count.Missing(device, plant.CollectsFromMs).Count);
                lost += missing;
                await world.WriteLineAsync($"{name, -16}{count.Unique, 10:N0}{count.Duplicates, 12:N0}{missing, 8:N0}");
            }

            await world.WriteLineAsync(lost == 0 ? "Nothing was lost." : $"{lost:N0} readings were LOST.");
            return lost == 0;
        }

        private long NowMs() => world.Time.GetUtcNow().ToUnixTimeMilliseconds();

        private async Task<bool> IsStoredAsync(long sinceMs, CancellationToken stop)
        {
            try
            {
                var latest = await plant.Store.LatestAsync(stop);
                return latest.Count == options.Plant.Simulator.DeviceCount && latest.All(time => Times.TryParse(time, out var ms) && ms >= sinceMs);
            }
            catch (DbException)
            {
                // The database has not recovered yet.
                return false;
            }
        }
    }
}
