using Barnabas.Fms.Machinery;

namespace Barnabas.Fms.Figures;

/// <summary>The storage benchmark: the JDBC sink writes readings with schemas to the database while the analyser also consumes them.</summary>
internal static class StorageFigures
{
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(60);

    public static async Task MeasureAsync(FmsContext world, FiguresOptions options, FiguresReport report, CancellationToken stop)
    {
        await world.WriteLineAsync("Pipeline with storage: the same, and sensor-data -> JDBC sink (upsert by device and time) -> database.");
        await using var plant = await DemoPipeline.StartAsync(
            world with
            {
                Output = TextWriter.Null,
            },
            new DemoPipelineOptions
            {
                Port = 0,
                ConnectPort = 0,
                SimulatorPort = 0,
                CollectsReadings = false,
            },
            stop
        );
        await using var generator = new LoadGenerator(plant.Servers, FmsTopics.SensorData, options.Devices, isStored: true, world.Environment);
        var begin = world.Time.GetTimestamp();
        await generator.SendAsync(options.StoredReadings, 0, stop);
        var stored = 0L;
        try
        {
            await Waiting.UntilAsync(
                "all readings are stored",
                StoreTimeout,
                world.Time,
                async () =>
                {
                    stored = await plant.Store.CountAsync(stop);
                    world.ShowStatus(() => $"With storage: {stored:N0} of {options.StoredReadings:N0} readings");
                    return stored >= options.StoredReadings;
                },
                stop
            );
        }
        catch (FmsException)
        {
            // The report says how many are missing.
            report.NotStored = options.StoredReadings - stored;
        }

        world.ShowStatus(null);
        var seconds = world.Time.GetElapsedTime(begin).TotalSeconds;
        report.Notes.Add(
            $"With storage in {(plant.Store.IsPostgreSql ? "PostgreSQL" : "SQLite")} {stored:N0} of {options.StoredReadings:N0} readings were "
                + $"stored, {stored / seconds:N0} per second."
        );
    }
}
