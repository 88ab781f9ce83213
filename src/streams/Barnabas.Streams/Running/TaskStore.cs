using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Streams.State;
using Microsoft.Extensions.Logging;

namespace Barnabas.Streams.Running;

/// <summary>One store of one task, with its changelog. It is used under the task's gate, except for <see cref="Size"/>.</summary>
internal sealed class TaskStore : IDisposable
{
    private readonly StreamTask _task;
    private readonly ByteStore _bytes;
    private readonly LogChange? _log;
    private readonly string _topic;
    private readonly IPersistentEntries? _persistent;
    private Uuid _topicId;
    private long _checkpointedOffset;
    private string? _damage;
    private bool _wasStale;
    private bool _isVerified;

    /// <exception cref="StateStoreException">The store cannot be opened.</exception>
    public TaskStore(StreamTask task, StoreDefinition definition, StreamsOptions options)
    {
        (_task, Definition, Engine, _topic) = (task, definition, options.StoreEngine, definition.GlobalTopic ?? definition.ChangelogOf(task.ApplicationId));
        var spec = new StoreSpec(task.ApplicationId, task.Id, definition.Name)
        {
            IsOnlyCopy = !definition.IsRestored && !definition.IsGlobal,
            MemoryBytes = options.EngineMemoryBytes,
        };
        var entries = Engine is not null && definition.MayBeIn(Engine) ? Engine.Open(spec) : new MemoryEntries();
        try
        {
            (_damage, _topicId, _checkpointedOffset) = (entries.Damage, entries.Checkpoint?.TopicId ?? Uuid.Zero, entries.Checkpoint?.Offset ?? -1);
            (_wasStale, _persistent) = (entries.WasStale, entries as IPersistentEntries);
            if (definition.IsRestored)
                Changelog = new(new(_topic, task.Partition), definition.Name, definition.SourceTopic is not null) { Offset = _checkpointedOffset };
            _log = definition.IsLogged ? Log : null;
            _bytes = new ByteStore(entries, definition.Retention, _log) { ChangePool = Engine?.ChangePool ?? new() };
            if (definition.IsJoined && options.CorrectsJavaFaults)
                Windows?.HoldForJoin(task.Joins.FindOldestNeededWindow);
            Typed = definition.Open(_bytes, _log, _topic, task);
            if (!IsValidAfterCrash)
                entries.SaveCheckpoint(null);
        }
        catch
        {
            entries.Dispose();
            throw;
        }
        StoreMetrics.Add(this, task);
    }

    public StoreDefinition Definition { get; }

    public StoreEngine? Engine { get; }

    /// <summary>The typed store that nodes use.</summary>
    public object Typed { get; private set; }

    /// <summary>The changelog partition that the store is restored from; null if there is none, and for a global store.</summary>
    public Changelog? Changelog { get; }

    /// <summary>The input topic, if the store backs a source table; otherwise null.</summary>
    public string? TableTopic { get; init; }

    public UnloggedRows UnloggedRows => _persistent?.UnloggedRows ?? UnloggedRows.None;

    /// <summary>
    /// The checkpoint that the store was opened with, if <see cref="VerifyAsync"/> has not checked it yet. In state format 1, the checkpoint's topic ID is
    /// zero.
    /// </summary>
    public Checkpoint? UnverifiedCheckpoint => _isVerified || _checkpointedOffset < 0 ? null : new(_checkpointedOffset, _topicId);

    public bool IsOnDisk => _bytes.Entries.IsOnDisk;

    public StoreSize Size =>
        _bytes.Entries.Size is var size ? size with { MemoryBytes = size.MemoryBytes + ((Typed as ICachedStore)?.HeldBytes ?? 0) } : default;

    /// <summary>The number of changelog offsets since the last checkpoint. Writing a checkpoint now would avoid restoring them after a crash.</summary>
    public long OffsetsSinceCheckpoint => IsValidAfterCrash && Changelog is not null ? Changelog.Offset - _checkpointedOffset : 0;

    /// <summary>For a global store, the checkpointed offset of each partition of its topic; null if the store is empty.</summary>
    public IReadOnlyList<long>? GlobalOffsets => _bytes.Entries.Checkpoint is { } checkpoint ? [checkpoint.Offset, .. checkpoint.FurtherOffsets ?? []] : null;

    /// <summary>The entries of a store that has a retention; null for any other store.</summary>
    public SegmentedEntries? Windows => _bytes.Entries as SegmentedEntries;

    /// <summary>The entries of a window or session store that has a cache; null for any other store.</summary>
    public SegmentedEntries? CachedWindows => _bytes.HidesExpired ? null : Windows;

    private bool IsValidAfterCrash => IsOnDisk && Definition.ToleratesReplay;

    /// <summary>
    /// Clears each on-disk store that was restored from an earlier topic with the same name. The stores' tasks must not be running. Compares topic IDs, because
    /// after an application reset the new changelog may have reached the old offset again. Also logs the stores that were cleared when they were opened.
    /// </summary>
    public static async Task VerifyAsync(IReadOnlyCollection<TaskStore> stores, StreamsInstance instance, CancellationToken abort)
    {
        foreach (var store in stores.Where(store => store._wasStale))
        {
            StateLogMessages.StaleStoreEmptied(instance.Logger, store.Definition.Name, store._task.Id);
            store._wasStale = false;
        }
        if (stores.Where(store => store.IsOnDisk && (store.Changelog is not null || store.Definition.IsGlobal)).ToList() is not { Count: > 0 } onDisk)
            return;
        var topics = await instance.Admin.DescribeTopicsAsync([.. onDisk.Select(store => store._topic).Distinct()], cancellationToken: abort);
        foreach (var store in onDisk)
            store.Verify(topics[store._topic].Value.TopicId, instance.Logger);
    }

    /// <summary>Applies records of the changelog, up to an offset.</summary>
    /// <param name="changes">The records.</param>
    /// <param name="end">The first offset that is not applied.</param>
    /// <param name="source">The reader for an input topic; null for a changelog topic.</param>
    /// <returns>The number of records.</returns>
    public int Restore(FetchedBatches changes, long end, SourceTableReader? source)
    {
        var (count, own) = (0, Typed as IRestoredStore);
        while (changes.MoveNext())
        {
            foreach (var change in changes.Current.Records())
            {
                // An input topic may have records without a key.
                if (change.Offset < changes.FirstOffset || change.Offset >= end || !change.HasKey)
                    continue;
                var time = source?.TimeOf(InputRecord.Of(changes.TopicPartition, change)) ?? change.Timestamp;
                if (source is not null && time < 0)
                    continue;
                if (own is not null)
                    own.Restore(change.KeyBytes.ToArray(), change.Value?.ToArray(), time, change.Headers.ToArray());
                else
                    _bytes.Entries.Load(change.KeyBytes.Span, new(change.ValueBytes, change.HasValue), time);
                count++;
            }
        }
        return count;
    }

    /// <summary>Clears the store. Its task must not be running.</summary>
    public void ClearEntries()
    {
        _bytes.Entries.Clear();
        _checkpointedOffset = -1;
        Changelog?.Offset = -1;
        Typed = Definition.Open(_bytes, _log, _topic, _task);
    }

    /// <summary>Clears the store and the ID of the topic that it was restored from.</summary>
    public void Reset()
    {
        lock (_task.Gate)
            ClearEntries();
        _topicId = Uuid.Zero;
    }

    /// <inheritdoc cref="IPersistentEntries.HasCopyBegunAt"/>
    public bool HasCopyBegunAt(string inputOffsets) => _persistent!.HasCopyBegunAt(inputOffsets);

    /// <summary>Returns the rows that were written without a changelog, in the changelog's format. Call it without the task's gate.</summary>
    public IEnumerable<Entry> BeginCopy(string inputOffsets)
    {
        _persistent!.BeginCopy(inputOffsets);
        using var entries = _bytes.Entries.Scan(null, null).GetEnumerator();
        while (true)
        {
            lock (_task.Gate)
                if (!entries.MoveNext())
                    break;
            yield return entries.Current;
        }
    }

    /// <summary>Clears the store, but keeps the files of the rows that were written without a changelog.</summary>
    public void SetAside(string reason, ILogger logger)
    {
        lock (_task.Gate)
        {
            if (_bytes.Entries.Range(null, null, 1).Count > 0)
                RunningLogMessages.StoreSetAside(logger, Definition.Name, _task.Id, _topic, reason, _persistent!.SetAside());
            ClearEntries();
        }
    }

    public void Log(BorrowedBytes key, BorrowedBytes value, long? timestamp, IReadOnlyList<RecordHeader> headers) =>
        _task.Send(new OutputRecord(_topic, key, value, timestamp, headers) { Changelog = Changelog });

    /// <inheritdoc cref="IEntries.PrepareCommit"/>
    public void PrepareCommit() => _bytes.Entries.PrepareCommit();

    /// <summary>Persists the store with its changelog offset, for the next task that opens it.</summary>
    /// <param name="isClosing">Whether it will not change again. If not, only a store that stays valid after a crash gets a checkpoint.</param>
    public void Checkpoint(bool isClosing)
    {
        if (Changelog is not { Offset: >= 0 and var offset } || !isClosing && !IsValidAfterCrash)
            return;
        _bytes.Entries.SaveCheckpoint(new(offset, _topicId));
        _checkpointedOffset = offset;
    }

    /// <summary>Persists a global table with the offset of each partition.</summary>
    public void CheckpointGlobal(long[] offsets) => _bytes.Entries.SaveCheckpoint(new(offsets[0], _topicId, offsets.Length > 1 ? offsets[1..] : null));

    /// <summary>Erases the checkpoint, so that the store is fully restored when it is next opened, unless a new checkpoint is written.</summary>
    public void DropCheckpoint() => _bytes.Entries.SaveCheckpoint(null);

    public void Dispose()
    {
        StoreMetrics.Remove(this);
        _bytes.Dispose();
    }

    private void Verify(Uuid topicId, ILogger logger)
    {
        if (_damage is not null)
            StateLogMessages.Damaged(logger, Definition.Name, _task.Id, _damage, _topic);
        if (_topicId != topicId && _topicId != Uuid.Zero && topicId != Uuid.Zero)
        {
            if (TableTopic is null)
                StateLogMessages.TopicReplaced(logger, Definition.Name, _task.Id, _topic);
            else
                RunningLogMessages.TableTopicChanged(logger, Definition.Name, _task.Id, _topic);
            lock (_task.Gate)
                ClearEntries();
        }
        // An active task has copied them by now.
        if (UnloggedRows != UnloggedRows.None)
            SetAside("another instance runs the task", logger);
        (_topicId, _damage, _isVerified) = (topicId, null, true);
    }
}
