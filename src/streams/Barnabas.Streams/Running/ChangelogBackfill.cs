using System.Text;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Running;

/// <summary>
/// Writes a store's rows to its changelog if the previous version of the application did not use that changelog. This happens before the store is restored. If
/// the store had no changelog, the rows come from its local files. If it is a table that is new, renamed or was restored from its input topic
/// (<c>topology.optimization</c>), they come from that topic. Used by one stream thread.
/// </summary>
internal sealed class ChangelogBackfill(StreamsInstance instance, int thread, RecordCollector collector, Committer committer)
{
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(100);

    /// <param name="tasks">Tasks that were just opened. All other tasks of the thread must be committed.</param>
    /// <param name="abort">Cancels it.</param>
    public async Task RunAsync(IReadOnlyCollection<ActiveTask> tasks, CancellationToken abort)
    {
        var topicIds = new Dictionary<string, Uuid>(StringComparer.Ordinal);
        foreach (var active in tasks)
        {
            foreach (var store in active.Task.Stores.Where(store => store.Changelog is not null))
            {
                if (store.UnloggedRows != UnloggedRows.None)
                    await CopyLocalRowsAsync(active, store, abort);
                if (store.TableTopic is not { } topic)
                    continue;
                var mark = MarkOf(store, topic);
                if (store.Changelog!.IsSource)
                {
                    SetMark(active.Task, mark, 0);
                    new SkippedOffsets(active.Task, topic).StartTracking(active.CommittedOf(topic));
                }
                else if (active.Task.Marks.ContainsKey(mark) || await LacksRowsAsync(active, store, topic))
                {
                    await CopyTopicAsync(active, store, abort);
                }
            }
        }

        // A new table has no mark, nor do offsets that were committed by Java or an earlier release.
        async Task<bool> LacksRowsAsync(ActiveTask active, TaskStore store, string topic)
        {
            if (!active.Task.HasBegun && active.CommittedOf(topic) > 0 && await IsChangelogEmptyAsync(store, abort))
                return true;
            if (store.UnverifiedCheckpoint is not { } checkpoint || checkpoint.Offset != active.CommittedOf(topic) || checkpoint.TopicId == Uuid.Zero)
                return false;
            if (!topicIds.TryGetValue(topic, out var id))
                topicIds[topic] = id = (await instance.Admin.DescribeTopicsAsync([topic], cancellationToken: abort))[topic].Value.TopicId;
            return id == checkpoint.TopicId;
        }
    }

    // The mark is committed with the offsets while the changelog lacks the records of the input topic, from the offset that is its value.
    // Its name is a hash, because brokers limit the size of offset metadata.
    private static string MarkOf(TaskStore store, string topic) =>
        $"source:{Murmur2.PartitionForKey(Encoding.UTF8.GetBytes($"{store.Definition.Name} {topic}"), int.MaxValue):x}";

    private static void SetMark(StreamTask task, string mark, long offset)
    {
        task.HasWritten |= task.Marks.GetValueOrDefault(mark, -1) != offset;
        task.Marks[mark] = offset;
    }

    private async Task CopyLocalRowsAsync(ActiveTask active, TaskStore store, CancellationToken abort)
    {
        var inputOffsets = active.FormatCommittedOffsets();
        if (await FindObstacleAsync(store, inputOffsets, abort) is { } reason)
        {
            store.SetAside(reason, instance.Logger);
            return;
        }
        RunningLogMessages.Backfilling(instance.Logger, store.Definition.Name, active.Task.Id, "the state directory");
        if (store.HasCopyBegunAt(inputOffsets))
            await ApplyChangelogAsync(active.Task, store.Changelog!, abort);
        foreach (var entry in store.BeginCopy(inputOffsets))
        {
            store.Log(entry.Key, entry.Value, entry.Timestamp, []);
            if (collector.HasBacklog)
                await collector.SendAsync(abort);
            if (committer.IsDue)
                await CommitAsync(active, abort);
        }
        await CommitAsync(active, abort);
        store.Reset();
    }

    private async Task<string?> FindObstacleAsync(TaskStore store, string inputOffsets, CancellationToken abort)
    {
        if (store.Changelog!.IsSource)
            return "it is an input topic";
        if (store.Typed is IRestoredStore)
            return "versioned stores and suppression buffers do not support that";
        // If the offsets have changed since an interrupted copy, another instance has run the task, and these rows would overwrite newer ones.
        return store.HasCopyBegunAt(inputOffsets) || await IsChangelogEmptyAsync(store, abort) ? null : "it already has records";
    }

    // Since the copy was interrupted, a punctuator on another instance may have changed rows without advancing an input offset. The other records of the
    // changelog equal the local rows.
    private async Task ApplyChangelogAsync(StreamTask task, Changelog changelog, CancellationToken abort)
    {
        var end = await EndOffsetAsync(changelog.Partition, abort);
        await using var consumer = OpenConsumer(changelog.Partition);
        while (await consumer.PositionAsync(changelog.Partition, cancellationToken: abort) < end)
        {
            using var batches = await consumer.PollBatchesAsync(PollTime, abort);
            if (batches is not null)
                task.Restore(changelog, batches, end, source: null);
        }
    }

    private Consumer<byte[]?, byte[]?> OpenConsumer(TopicPartition partition)
    {
        var options = instance.Clients.RestoreConsumer(thread) with { AutoOffsetReset = OffsetReset.Earliest };
        var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, instance.Environment);
        consumer.Assign([partition]);
        return consumer;
    }

    private async Task<bool> IsChangelogEmptyAsync(TaskStore store, CancellationToken abort) => await EndOffsetAsync(store.Changelog!.Partition, abort) == 0;

    private async Task<long> EndOffsetAsync(TopicPartition partition, CancellationToken abort)
    {
        var latest = new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Latest };
        var ends = await instance.Admin.ListOffsetsAsync(latest, IsolationLevel.ReadUncommitted, cancellationToken: abort);
        return ends[partition].Value.Offset;
    }

    private async Task CopyTopicAsync(ActiveTask active, TaskStore store, CancellationToken abort)
    {
        var (task, partition) = (active.Task, new TopicPartition(store.TableTopic!, active.Task.Partition));
        var mark = MarkOf(store, partition.Topic);
        RunningLogMessages.Backfilling(instance.Logger, store.Definition.Name, task.Id, partition.Topic);
        // Once the changelog has records, only the mark shows that it is incomplete.
        if (task.Marks.TryAdd(mark, 0))
            await CommitAsync(active, abort);
        await using var consumer = OpenConsumer(partition);
        using var reader = new SourceTableReader(instance, partition.Topic, task);
        var end = Math.Min(active.CommittedOf(partition.Topic), (await consumer.EndOffsetsAsync([partition], cancellationToken: abort))[partition]);
        if (task.Marks.GetValueOrDefault(mark) is > 0 and var copied)
            consumer.Seek(partition, copied);
        while (await consumer.PositionAsync(partition, cancellationToken: abort) is var position && position < end)
        {
            SetMark(task, mark, position);
            if (committer.IsDue)
                await CommitAsync(active, abort);
            using (var records = await consumer.PollInPlaceAsync(PollTime, abort))
                while (records?.MoveNext() is true)
                    Copy(InputRecord.Of(partition, records.Current));
            await collector.SendAsync(abort);
        }
        task.Marks.Remove(mark);
        await CommitAsync(active, abort);
        store.Reset();

        void Copy(in InputRecord record)
        {
            if (record.Offset < end && record.Key.HasValue && reader.TimeOf(record) is >= 0 and var time)
                store.Log(record.Key, record.Value, time, []);
        }
    }

    private Task CommitAsync(ActiveTask active, CancellationToken abort)
    {
        // The unchanged offsets carry the marks.
        active.Task.HasWritten = true;
        return committer.CommitAsync([active], mayWait: true, abort);
    }
}
