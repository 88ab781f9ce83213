using System.Data.Common;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Storing;
using Barnabas.Fms.Watching;
using Barnabas.Protocol;

namespace Barnabas.Fms.Demo;

/// <summary>Runs the whole pipeline with a live view until it is stopped, and then reports what each store holds.</summary>
public static class FmsDemo
{
    private static readonly TimeSpan DatabaseTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs the demo.</summary>
    /// <param name="world">The services of the hosting program.</param>
    /// <param name="options">The pipeline's options.</param>
    /// <param name="sinks">The stores other than the SQL database.</param>
    /// <param name="duration">The running time after all parts have started; infinite to run until cancellation.</param>
    /// <param name="stop">Stops the demo, which then commits the remaining readings.</param>
    /// <exception cref="FmsException">A part fails to start, or a store that the user chose is unusable or lacks readings.</exception>
    public static async Task RunAsync(FmsContext world, DemoPipelineOptions options, SinkOptions sinks, TimeSpan duration, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(world);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(sinks);
        using var parquet = ParquetDirectory.Open(sinks.ParquetDirectory, options.DataFolder, world.Output);
        await using var plant = await DemoPipeline.StartAsync(world, options, stop);
        await using var running = new DemoSinks(world, plant, parquet is null ? sinks.RemoteTargets : [parquet.Target, .. sinks.RemoteTargets]);
        var watch = new AlertWatch(
            FmsConnection.To(plant.Servers),
            FmsTopics.SensorAlerts,
            fromBeginning: true,
            world.Environment,
            world.Output,
            world.IsTerminal
        );
        List<SinkProgress> progress;
        try
        {
            await running.StartAsync(stop);
            if (plant.Node.Console is { } console)
                await world.WriteLineAsync($"Console: {console}/sensors shows the machines live.");
            await world.WriteLineAsync("Ctrl+C stops the demo.\n");
            await WatchAsync(world, watch, running, duration, stop);
            progress = await running.FinishAsync();
        }
        catch (Exception error) when (error is HttpRequestException or KafkaException or OperationCanceledException { InnerException: TimeoutException })
        {
            throw new FmsException($"A request to the demo's node failed, so the stores may lack readings: {error.Message}", error);
        }

        await ShowDatabaseAsync(world, plant, watch.Readings);
        await world.WriteLineAsync("");
        foreach (var sink in progress)
            await world.WriteLineAsync(sink is { IsComplete: false, Target.IsOptional: true } ? $"{sink.Summary} {sink.Error}" : sink.Summary);
        await world.WriteLineAsync($"{FmsTopics.CriticalAlerts} got {plant.Filter.Written:N0} of {plant.Filter.Read:N0} alerts.");
        if (progress.FindAll(sink => !sink.IsComplete && !sink.Target.IsOptional) is [_, ..] failed)
            throw new FmsException(string.Join("; ", failed.Select(sink => sink.Error)));
    }

    private static async Task WatchAsync(FmsContext world, AlertWatch watch, DemoSinks sinks, TimeSpan duration, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(duration, world.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        Task[] tasks = [watch.RunAsync(end.Token), sinks.MonitorAsync(end.Token)];
        await Task.WhenAny(tasks);
        await end.CancelAsync();
        await Task.WhenAll(tasks);
    }

    private static async Task ShowDatabaseAsync(FmsContext world, DemoPipeline plant, long readings)
    {
        using var limit = new CancellationTokenSource(DatabaseTimeout, world.Time);
        try
        {
            await Waiting.UntilAsync(
                "all readings are stored",
                DatabaseTimeout,
                world.Time,
                async () => await plant.Store.CountAsync(limit.Token) >= readings,
                limit.Token
            );
            var query = string.Join(' ', SensorStore.Query.Split([' ', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries));
            await world.WriteLineAsync($"\nStored, by {query}:\n{await plant.Store.ShowAsync(limit.Token)}");
        }
        catch (Exception error) when (error is DbException or FmsException or OperationCanceledException)
        {
            await world.WriteLineAsync($"\nThe database is unreachable or lacks readings: {error.Message}");
        }
    }
}
