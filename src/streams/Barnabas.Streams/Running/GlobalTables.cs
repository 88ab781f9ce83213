using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;

namespace Barnabas.Streams.Running;

/// <summary>Maintains the global stores of an instance. It loads all partitions of their topics before any task starts, then applies updates.</summary>
internal sealed class GlobalTables : IAsyncDisposable
{
    private const int MaxLoadAttempts = 5;

    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CheckpointInterval = TimeSpan.FromSeconds(30);

    private readonly StreamsInstance _instance;
    private readonly DedicatedThread _own;
    private readonly Consumer<byte[]?, byte[]?> _consumer;

    // The global tables on disk, by topic, with the offset that each partition has been applied to.
    private readonly Dictionary<string, (TaskStore Store, long[] Offsets)> _tables = new(StringComparer.Ordinal);
    private long _lastCheckpoint;
    private object? _checkedTopics;

    private GlobalTables(StreamsInstance instance, Subtopology part)
    {
        (_instance, _lastCheckpoint) = (instance, instance.Time.GetTimestamp());
        // Every instance reads the same records, and would write the same dead letters.
        var failures = new FailedRecordHandler(instance.Options with { DeadLetterTopic = null }, instance.Logger, instance.Dropped);
        Task = new StreamTask(instance.Topology, part, 0, instance.Options, RefuseOutput, instance.Now, failures: failures);
        _consumer = new(instance.Clients.GlobalConsumer, Deserializers.ByteArray, Deserializers.ByteArray, instance.Environment);
        _own = new("GlobalStreamThread");
    }

    /// <summary>The task that owns the global stores.</summary>
    public StreamTask Task { get; }

    /// <summary>Whether the initial load has completed.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>Sets <see cref="StreamsInstance.Globals"/> and loads the stores. Starts again if records are deleted before they are read.</summary>
    public static async Task OpenAsync(StreamsInstance instance, Subtopology part, CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            var globals = instance.Globals = new GlobalTables(instance, part);
            try
            {
                await globals.LoadAsync(stop);
                return;
            }
            catch (KafkaException error) when (attempt < MaxLoadAttempts && error.InnerException is OffsetOutOfRangeException or LogTruncationException)
            {
                RunningLogMessages.GlobalLoadRestarted(instance.Logger, error.InnerException.Message);
            }
            // No task uses the stores yet. The affected one has no checkpoint now, so it is empty when it is opened again.
            instance.Globals = null;
            await globals.DisposeAsync();
        }
    }

    /// <summary>Applies updates until cancelled.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            AssignNewPartitions();
            await ReadAsync(CancellationToken.None);
            Task.PunctuateByClock();
            _instance.Dropped.Log();
        }
        Checkpoint();
    }

    public async ValueTask DisposeAsync()
    {
        _own.Dispose();
        await _consumer.DisposeAsync();
        Task.Dispose();
    }

    private static void RefuseOutput(in OutputRecord record) => throw new TopologyException($"The processor of a global store cannot write to {record.Topic}.");

    private async Task LoadAsync(CancellationToken stop)
    {
        var partitions = new List<TopicPartition>();
        foreach (var topic in Task.Topics)
            partitions.AddRange((await _consumer.PartitionsForAsync(topic, cancellationToken: stop)).Select(one => new TopicPartition(topic, one.Partition)));
        var ends = await _consumer.EndOffsetsAsync(partitions, cancellationToken: stop);
        var starts = await _consumer.BeginningOffsetsAsync(partitions, cancellationToken: stop);
        _consumer.Assign(partitions);
        _consumer.SeekToBeginning(partitions);
        await TaskStore.VerifyAsync(Task.Stores, _instance, stop);
        foreach (var store in Task.Stores.Where(store => store.IsOnDisk))
            Resume(store, starts, ends);
        Task.Begin();
        foreach (var partition in partitions)
        {
            while (await _consumer.PositionAsync(partition, cancellationToken: stop) < ends[partition])
                await ReadAsync(stop);
        }
        Checkpoint();
        IsLoaded = true;
        // The caller must not continue on the global stream thread.
        await System.Threading.Tasks.Task.Yield();
    }

    // Only a refresh of the consumer's metadata, which replaces the snapshot, can show new partitions.
    private void AssignNewPartitions()
    {
        var topics = _consumer.Cluster.Metadata.Current.Topics;
        if (ReferenceEquals(topics, _checkedTopics))
            return;
        _checkedTopics = topics;
        var added = Task
            .Topics.SelectMany(name =>
                Enumerable.Range(0, topics.TryGetValue(name, out var topic) ? topic.Partitions.Count : 0).Select(number => new TopicPartition(name, number))
            )
            .Except(_consumer.Assignment)
            .ToList();
        if (added.Count == 0)
            return;
        _consumer.Assign([.. _consumer.Assignment, .. added]);
        _consumer.SeekToBeginning(added);
        foreach (var partition in added)
            if (_tables.TryGetValue(partition.Topic, out var table))
                _tables[partition.Topic] = (table.Store, [.. table.Offsets, 0]);
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        using var records = await PollAsync(stop);
        await _own;
        while (records?.MoveNext() is true)
            Task.Process(InputRecord.Of(records.TopicPartition, records.Current));
        if (records is not null && _tables.TryGetValue(records.TopicPartition.Topic, out var table))
            table.Offsets[records.TopicPartition.Partition] = records.NextOffset;
        if (_instance.Time.GetElapsedTime(_lastCheckpoint) >= CheckpointInterval)
            Checkpoint();
    }

    private async ValueTask<FetchedRecords?> PollAsync(CancellationToken stop)
    {
        try
        {
            return await _consumer.PollInPlaceAsync(PollTime, stop);
        }
        catch (OffsetOutOfRangeException error)
        {
            throw Invalidate(error.Partition, error);
        }
        catch (LogTruncationException error)
        {
            throw Invalidate(error.Partition, error);
        }
    }

    // The store cannot be loaded again while tasks join with it: they would see it incomplete.
    private KafkaException Invalidate(TopicPartition partition, KafkaException error)
    {
        lock (Task.Gate)
            if (_tables.Remove(partition.Topic, out var table))
                table.Store.DropCheckpoint();
        return new(
            error.ErrorCode,
            $"The global store of {partition.Topic} no longer matches its topic: the topic was re-created or truncated, or records of {partition} were "
                + "deleted before they were read. Restart the application to load the store again.",
            error
        );
    }

    // Continues a global table from its checkpoint, if that fits its topic, and empties any other store. Deleted records may have been tombstones.
    private void Resume(TaskStore store, IReadOnlyDictionary<TopicPartition, long> starts, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        var (topic, saved) = (store.Definition.GlobalTopic!, store.GlobalOffsets ?? []);
        var offsets = new long[ends.Keys.Count(partition => partition.Topic == topic)];
        var fits =
            store.Definition.IsGlobalTable
            && saved.Count <= offsets.Length
            && saved.Index().All(one => one.Item == 0 || one.Item >= starts[new(topic, one.Index)] && one.Item <= ends[new(topic, one.Index)]);
        if (!fits && store.Definition.IsGlobalTable)
            RunningLogMessages.GlobalStoreReloaded(_instance.Logger, store.Definition.Name, topic);
        if (fits)
            saved.ToList().CopyTo(offsets);
        else if (saved.Count > 0)
            store.ClearEntries();
        foreach (var (partition, offset) in offsets.Index().Where(one => one.Item > 0))
            _consumer.Seek(new(topic, partition), offset);
        if (store.Definition.IsGlobalTable)
            _tables[topic] = (store, offsets);
    }

    private void Checkpoint()
    {
        lock (Task.Gate)
            foreach (var (store, offsets) in _tables.Values)
                store.CheckpointGlobal(offsets);
        _lastCheckpoint = _instance.Time.GetTimestamp();
    }
}
