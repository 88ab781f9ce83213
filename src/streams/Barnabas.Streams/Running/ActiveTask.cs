using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol;

namespace Barnabas.Streams.Running;

/// <summary>Feeds an active task with fetched records in timestamp order and tracks the offsets to commit. Used only on the stream thread.</summary>
internal sealed class ActiveTask
{
    // A partition is paused when more than this many of its records are buffered.
    private const int MaxBufferedRecords = 1000;

    private readonly StreamsInstance _instance;
    private readonly Consumer<byte[]?, byte[]?> _consumer;
    private readonly RecordCollector _collector;
    private readonly TimeSlice _slice;
    private readonly CommitPacer _pacer;
    private readonly TaskInput _input;
    private readonly Dictionary<string, Progress> _partitions = new(StringComparer.Ordinal);

    public ActiveTask(
        StreamTask task,
        int part,
        StreamsInstance instance,
        Consumer<byte[]?, byte[]?> consumer,
        RecordCollector collector,
        TimeSlice slice,
        CommitPacer pacer
    )
    {
        (Task, _instance, _consumer, _collector, _slice, _pacer) = (task, instance, consumer, collector, slice, pacer);
        (Part, IsOrdered, _input) = (part, instance.Order.IsOrdered(part), new(instance.Options.MaxTaskIdle, LagOf));
    }

    public StreamTask Task { get; }

    /// <summary>The ID of the task's sub-topology.</summary>
    public int Part { get; }

    /// <summary>Whether <see cref="InputOrder"/> decides when the task processes a record.</summary>
    public bool IsOrdered { get; }

    public bool HasWaiting => !_input.IsEmpty;

    /// <summary>The timestamp of the next record, or the stream time while that record is unknown. Null if all partitions are idle.</summary>
    public long? NextTime => !Task.IsRunning || _input.IsWaiting(Now) ? Task.StreamTime : _input.NextTime;

    private TimeSpan Now => _instance.Time.GetElapsedTime(0);

    private bool MayProcess => Task.IsRunning && !_slice.IsOver && !_pacer.IsFull && Task.AcceptsInput;

    public bool Reads(TopicPartition partition) => _partitions.ContainsKey(partition.Topic);

    /// <summary>Adds an input partition, starting at the group's committed offset.</summary>
    public void Include(TopicPartition partition, OffsetAndMetadata? committed)
    {
        var (offset, epoch) = (committed?.Offset ?? -1, committed?.LeaderEpoch ?? -1);
        _partitions[partition.Topic] = new(partition)
        {
            Read = offset,
            LeaderEpoch = epoch,
            Committed = offset,
            Time = CommitMetadata.Read(committed?.Metadata, Task),
        };
        _input.Include(partition.Topic);
        if (committed is not null)
            _consumer.Seek(partition, offset, epoch);
    }

    /// <summary>The committed offset of a topic; 0 without one.</summary>
    public long CommittedOf(string topic) => Math.Max(0, _partitions.GetValueOrDefault(topic)?.Committed ?? 0);

    /// <summary>All committed offsets, as <c>TOPIC=OFFSET,...</c> in topic order.</summary>
    public string FormatCommittedOffsets() =>
        string.Join(
            ',',
            _partitions.Keys.Where(topic => CommittedOf(topic) > 0).Order(StringComparer.Ordinal).Select(topic => $"{topic}={CommittedOf(topic)}")
        );

    /// <summary>Pauses the partitions whose records the task cannot accept now, and resumes the others.</summary>
    public void UpdatePausedPartitions()
    {
        foreach (var (topic, progress) in _partitions)
        {
            // A paused instance fetches until it has a record, so that it does not take the partition for idle when it resumes.
            var isPaused = !Task.IsRunning || _input.CountOf(topic) > (_instance.IsPaused ? 0 : MaxBufferedRecords);
            if (isPaused == progress.IsPaused)
                continue;
            progress.IsPaused = isPaused;
            if (isPaused)
                _consumer.Pause(progress.Partition);
            else
                _consumer.ResumeAndRefreshLag(progress.Partition);
        }
    }

    /// <summary>
    /// Processes records directly from the fetch buffer until the time slice ends. Records that cannot be processed yet are copied to a queue.
    /// </summary>
    public async ValueTask ReadAsync(FetchedRecords records, CancellationToken abort)
    {
        var progress = _partitions[records.TopicPartition.Topic];
        if (_input.Admits(progress.Partition.Topic, Now) && !IsOrdered && !_instance.IsPaused && !StreamsTelemetry.Source.HasListeners())
        {
            while (ProcessUntilBacklog(records, progress))
                await _collector.SendAsync(abort);
            StreamsTelemetry.Processed(Task, records.Count);
        }
        while (records.MoveNext())
            _input.Add(Task.WithExtractedTime(InputRecord.Of(progress.Partition, records.Current).Copied()));
        (progress.Read, progress.LeaderEpoch) = (records.NextOffset, records.LeaderEpoch);
    }

    /// <summary>Processes queued records up to an inclusive timestamp, while the time slice lasts.</summary>
    /// <returns>Whether there were any.</returns>
    public async ValueTask<bool> ProcessWaitingAsync(long until, CancellationToken abort)
    {
        var count = 0;
        while (MayProcess && _input.NextTime <= until && _input.IsReady(Now))
        {
            for (; MayProcess && _input.NextTime <= until && _input.TryTake(out var record); count++)
            {
                if (StreamsTelemetry.Source.HasListeners())
                    await ProcessTracedAsync(record, abort);
                else
                    Process(record, _partitions[record.Topic]);
                if (_collector.HasBacklog)
                    await _collector.SendAsync(abort);
            }
        }
        StreamsTelemetry.Processed(Task, count);
        return count > 0;
    }

    /// <summary>
    /// Adds the task's offsets to a commit. If a punctuator has produced output, unchanged offsets are included too, so that the coordinator can reject the
    /// transaction of a member that has lost the task.
    /// </summary>
    public void AddOffsets(Dictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        foreach (var (topic, progress) in _partitions)
        {
            var next = _input.FirstOffsetOf(topic) ?? progress.Read;
            if (next < 0 || next == progress.Committed && !Task.HasWritten)
                continue;
            offsets[progress.Partition] = new(next, progress.LeaderEpoch, CommitMetadata.Write(progress.Time, Task.Marks));
        }
    }

    public void OnCommitted(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        Task.HasWritten = false;
        foreach (var progress in _partitions.Values)
            if (offsets.TryGetValue(progress.Partition, out var committed))
                progress.Committed = committed.Offset;
        foreach (var changelog in Task.Changelogs)
            if (changelog.IsSource && Task.HasBegun)
                changelog.Offset = CommittedOf(changelog.Partition.Topic);
    }

    // The consumer does not know of this thread's latest writes until its next fetch returns.
    private long? LagOf(string topic)
    {
        var progress = _partitions[topic];
        var unread = _collector.AwaitedEndOf(progress.Partition) - Math.Max(0, progress.Read);
        return unread > 0 ? unread : _consumer.CurrentLag(progress.Partition);
    }

    private bool ProcessUntilBacklog(FetchedRecords records, Progress progress)
    {
        while (MayProcess && records.MoveNext())
        {
            Process(InputRecord.Of(progress.Partition, records.Current), progress);
            if (_collector.HasBacklog)
                return true;
        }
        return false;
    }

    private void Process(in InputRecord record, Progress progress)
    {
        _pacer.CountRecord();
        var time = Task.Process(record);
        progress.Time = Math.Max(progress.Time, time);
        if (time < 0)
            (progress.Skipped ??= new(Task, record.Topic)).Add(record.Offset);
    }

    // Results are sent while the record's span is current. Cached results carry the span in their headers.
    private async Task ProcessTracedAsync(InputRecord record, CancellationToken abort)
    {
        using var span = StreamsTelemetry.Start(record, Task);
        try
        {
            Process(span is null ? record : record with { Headers = TraceHeaders.With(record.Headers, span) }, _partitions[record.Topic]);
            await _collector.SendAsync(abort);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            StreamsTelemetry.RecordException(span, error);
            throw;
        }
    }

    private sealed class Progress(TopicPartition partition)
    {
        public TopicPartition Partition => partition;

        /// <summary>The offset after the last processed or buffered record, or -1 if unknown.</summary>
        public long Read { get; set; }

        /// <summary>The leader epoch at <see cref="Read"/>. It is committed so that the task's next owner does not fetch from a former leader.</summary>
        public int LeaderEpoch { get; set; }

        public long Committed { get; set; }

        /// <summary>The newest timestamp that was processed.</summary>
        public long Time { get; set; }

        public SkippedOffsets? Skipped { get; set; }

        public bool? IsPaused { get; set; }
    }
}
