using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;

namespace Barnabas.Streams.Running;

/// <summary>Keeps the global stores of an instance: reads all partitions of their topics, to the end before any task begins, and then on.</summary>
internal sealed class GlobalTables : IAsyncDisposable
{
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(100);

    private readonly OwnThread _own;
    private readonly Consumer<byte[]?, byte[]?> _consumer;

    public GlobalTables(StreamsInstance instance, Subtopology part)
    {
        // Every instance reads the same records, and would write the same dead letters.
        var failures = new Failures(instance.Options with { DeadLetterTopic = null }, instance.Logger);
        Task = new StreamTask(instance.Topology, part, 0, instance.Options, RefuseOutput, instance.Now, failures: failures);
        _consumer = new(instance.Clients.GlobalConsumer, Deserializers.ByteArray, Deserializers.ByteArray, instance.Environment);
        _own = new("GlobalStreamThread");
    }

    /// <summary>Has the stores.</summary>
    public StreamTask Task { get; }

    /// <summary>Whether the stores have all that was there at the start.</summary>
    public bool IsLoaded { get; private set; }

    public async Task LoadAsync(CancellationToken stop)
    {
        var partitions = new List<TopicPartition>();
        foreach (var topic in Task.Topics)
            partitions.AddRange((await _consumer.PartitionsForAsync(topic, cancellationToken: stop)).Select(one => new TopicPartition(topic, one.Partition)));
        var ends = await _consumer.EndOffsetsAsync(partitions, cancellationToken: stop);
        _consumer.Assign(partitions);
        Task.Begin();
        foreach (var partition in partitions)
        {
            while (await _consumer.PositionAsync(partition, cancellationToken: stop) < ends[partition]) await ReadAsync(stop);
        }
        IsLoaded = true;
        // Whoever waits for this goes on elsewhere than on this thread.
        await System.Threading.Tasks.Task.Yield();
    }

    /// <summary>Reads on until it is to stop.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await ReadAsync(CancellationToken.None);
            Task.PunctuateByClock();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _own.Dispose();
        await _consumer.DisposeAsync();
        Task.Dispose();
    }

    private static void RefuseOutput(in OutputRecord record) => throw new TopologyException($"The processor of a global store cannot write to {record.Topic}.");

    private async Task ReadAsync(CancellationToken stop)
    {
        using var records = await _consumer.PollInPlaceAsync(PollTime, stop);
        await _own;
        while (records?.MoveNext() is true) Task.Process(InputRecord.Of(records.TopicPartition, records.Current));
    }
}
