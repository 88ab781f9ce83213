using Barnabas.Client.Admin;
using Barnabas.Fms.Machinery;
using Barnabas.Protocol;

namespace Barnabas.Fms.Demo;

/// <summary>The progress of one sink in this run of the demo.</summary>
/// <param name="Target">The store.</param>
/// <param name="Stored">The number of readings that the sink has committed.</param>
/// <param name="Lag">The number of readings in the topic that it has not committed.</param>
/// <param name="Problem">The problem in the connector's status, if any.</param>
internal sealed record SinkProgress(SinkTarget Target, long Stored, long Lag, ConnectorProblem? Problem)
{
    /// <summary>Whether the store has failed without ever working. A later outage is retried instead.</summary>
    /// <remarks>A status also reports slow calls. Errors of remote stores start with "Failed to", and those of a local directory name its path.</remarks>
    public bool IsUnusable =>
        Stored == 0
        && Problem is { } problem
        && (
            problem.HasFailed
            || problem.Text.StartsWith("Failed to ", StringComparison.Ordinal)
            || problem.Text.Contains(Target.Address, StringComparison.Ordinal)
        );

    /// <summary>Whether the sink has stored every reading.</summary>
    public bool IsComplete => Lag == 0 && !IsUnusable;

    public string Error => $"Cannot write to {Target.Kind} ({Target.Address}): {Problem?.Text ?? "the sink did not commit its last readings in time"}";

    public string Summary =>
        IsComplete
            ? $"{Target.Kind, -10} {Target.Address} holds all {Stored:N0} readings of this run."
            : $"{Target.Kind, -10} {Target.Address} is INCOMPLETE: {Stored:N0} of the {Stored + Lag:N0} readings of this run are committed.";
}

/// <summary>
/// Runs the demo's Parquet, HDFS, S3 and MongoDB sinks. A sink commits an offset only after it has stored the record, so the consumer group's offsets
/// show what its store holds. Not thread-safe.
/// </summary>
internal sealed class DemoSinks(FmsContext world, DemoPipeline plant, IReadOnlyList<SinkTarget> targets) : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    // Longer than a rebalance plus the worker's offset.flush.interval.ms.
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromSeconds(30);

    private readonly AdminClient _admin = new(new AdminClientOptions { BootstrapServers = plant.Servers }, world.Environment);
    private readonly ConnectApi _connect = plant.Node.Connect!;
    private readonly Dictionary<SinkTarget, long> _startPositions = [];
    private Dictionary<TopicPartition, long> _logStartOffsets = [];

    /// <exception cref="FmsException">The worker rejects a configuration.</exception>
    public async Task StartAsync(CancellationToken stop)
    {
        // A reused data directory still has the sinks of a run that did not end normally.
        foreach (var connector in SinkTarget.Connectors)
            await _connect.DeleteAsync(connector, stop);
        var topic = (await _admin.DescribeTopicsAsync([FmsTopics.SensorData], cancellationToken: stop))[FmsTopics.SensorData].Value;
        var partitions = Enumerable.Range(0, topic.Partitions.Count).Select(partition => new TopicPartition(FmsTopics.SensorData, partition));
        _logStartOffsets = await ListOffsetsAsync(partitions, OffsetSpec.Earliest, stop);
        foreach (var target in targets)
        {
            _startPositions[target] = await ReadPositionAsync(target, stop);
            await _connect.PutConfigAsync(target.ExampleFile, target.Settings, stop);
            await world.WriteLineAsync($"sink       {FmsTopics.SensorData} -> {target.Connector} -> {target.Address}");
        }
    }

    /// <summary>Completes when a required store turns out to be unusable, or on cancellation.</summary>
    public async Task MonitorAsync(CancellationToken stop)
    {
        try
        {
            while (!(await ReadProgressAsync(stop)).Exists(sink => sink.IsUnusable && !sink.Target.IsOptional))
                await Task.Delay(PollInterval, world.Time, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The demo is stopping, and FinishAsync reports the state of the sinks.
        }
    }

    /// <summary>Ends the collection of readings, waits until the sinks have stored them all or make no progress, and removes the sinks.</summary>
    public async Task<List<SinkProgress>> FinishAsync()
    {
        // The source's offsets outlive the connector, so the next run in the same data directory resumes from them.
        await _connect.DeleteAsync(DemoPipeline.SourceConnector, CancellationToken.None);

        // A stop commits at once, which saves the wait for the next file rotation and offset commit.
        var working = (await ReadProgressAsync(CancellationToken.None)).Where(sink => !sink.IsUnusable).Select(sink => sink.Target).ToList();
        foreach (var target in working)
            await _connect.StopAsync(target.Connector, CancellationToken.None);
        var progress = await ReadProgressAsync(CancellationToken.None);
        foreach (var sink in progress.Where(sink => sink.Lag > 0 && working.Contains(sink.Target)))
        {
            await world.WriteLineAsync($"Waiting for {sink.Target.Connector} to store {sink.Lag:N0} more readings.");
            await _connect.ResumeAsync(sink.Target.Connector, CancellationToken.None);
        }

        var advancedAt = world.Time.GetTimestamp();
        while (progress.Exists(sink => sink.Lag > 0 && !sink.IsUnusable) && world.Time.GetElapsedTime(advancedAt) < ProgressTimeout)
        {
            var stored = progress.Sum(sink => sink.Stored);
            await Task.Delay(PollInterval, world.Time, CancellationToken.None);
            progress = await ReadProgressAsync(CancellationToken.None);
            if (progress.Sum(sink => sink.Stored) > stored)
                advancedAt = world.Time.GetTimestamp();
        }

        foreach (var target in targets)
            await _connect.DeleteAsync(target.Connector, CancellationToken.None);
        return progress;
    }

    public ValueTask DisposeAsync() => _admin.DisposeAsync();

    private async Task<List<SinkProgress>> ReadProgressAsync(CancellationToken stop)
    {
        List<SinkProgress> progress = [];
        foreach (var target in targets)
        {
            var problem = await _connect.FindProblemAsync(target.Connector, stop);
            var position = await ReadPositionAsync(target, stop);
            var end = (await ListOffsetsAsync(_logStartOffsets.Keys, OffsetSpec.Latest, stop)).Values.Sum();
            progress.Add(new SinkProgress(target, position - _startPositions[target], end - position, problem));
        }

        return progress;
    }

    // The sum of the group's offsets over all partitions.
    private async Task<long> ReadPositionAsync(SinkTarget target, CancellationToken stop)
    {
        Dictionary<string, IReadOnlyCollection<TopicPartition>?> groups = new() { [target.GroupId] = _logStartOffsets.Keys };
        var committed = (await _admin.ListGroupOffsetsAsync(groups, timeout: RequestTimeout, cancellationToken: stop))[target.GroupId].Value;
        return _logStartOffsets.Sum(start => Math.Max(start.Value, committed.GetValueOrDefault(start.Key)?.Offset ?? 0));
    }

    private async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(IEnumerable<TopicPartition> partitions, OffsetSpec spec, CancellationToken stop)
    {
        var offsets = await _admin.ListOffsetsAsync(partitions.ToDictionary(key => key, _ => spec), timeout: RequestTimeout, cancellationToken: stop);
        return offsets.ToDictionary(pair => pair.Key, pair => pair.Value.Value.Offset);
    }
}
