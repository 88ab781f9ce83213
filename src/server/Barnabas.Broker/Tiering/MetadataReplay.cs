using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Tiering.Metadata;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// This broker's replay of one partition of <c>__remote_log_metadata</c>. If that partition is truncated or re-created, a new replay replaces this one.
/// Thread-safe.
/// </summary>
internal sealed class MetadataReplay(Uuid topicId, int index, ILogger logger)
{
    private readonly Lock _lock = new();
    private readonly List<(long Offset, TaskCompletionSource Reached)> _waiters = [];
    private long _nextOffset = -1;
    private long _initialEndOffset = long.MaxValue;

    public TopicIdPartition Id { get; } = new(topicId, RemoteLogRecords.Topic, index);

    public RemoteCatalog Catalog { get; } = new();

    /// <summary>The offset to fetch; -1 before <see cref="Begin"/>.</summary>
    public long NextOffset => Volatile.Read(ref _nextOffset);

    /// <summary>Whether the catalog has everything that was committed when the replay began, and so everything that this broker has ever relied on.</summary>
    public bool IsLoaded => NextOffset >= Volatile.Read(ref _initialEndOffset);

    /// <summary>Whether records are known to be waiting.</summary>
    public bool IsBehind
    {
        get
        {
            lock (_lock)
                return !IsLoaded || _waiters.Exists(static waiter => !waiter.Reached.Task.IsCompleted);
        }
    }

    public void Begin(long startOffset, long endOffset)
    {
        lock (_lock)
        {
            if (_nextOffset < 0)
                (_nextOffset, _initialEndOffset) = (startOffset, endOffset);
        }
    }

    /// <summary>Applies committed batches. Those that are already applied are skipped, because a former leader can respond late.</summary>
    /// <returns>Whether the replay has advanced.</returns>
    /// <exception cref="KafkaException">A batch is corrupt or has a later format. The replay stops before it.</exception>
    public bool Apply(ReadOnlyMemory<byte> batches)
    {
        lock (_lock)
        {
            var before = _nextOffset;
            try
            {
                foreach (var batch in RecordBatches.EnumerateComplete(batches))
                {
                    if (batch.LastOffset >= _nextOffset)
                        Apply(batch);
                }
            }
            finally
            {
                _waiters.RemoveAll(waiter => waiter.Reached.Task.IsCompleted || (waiter.Offset <= _nextOffset && waiter.Reached.TrySetResult()));
            }
            return _nextOffset > before;
        }
    }

    /// <summary>Returns a source that completes when the records below an offset are applied. The caller may complete it to stop waiting.</summary>
    public TaskCompletionSource WaitFor(long offset)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (offset <= _nextOffset)
                reached.SetResult();
            else
                _waiters.Add((offset, reached));
        }
        return reached;
    }

    private void Apply(RecordBatch batch)
    {
        batch.EnsureValid();
        foreach (ref readonly var record in batch.Records())
        {
            if (batch.IsControl || record.Offset < _nextOffset)
                continue;
            try
            {
                Catalog.Apply(record.ValueBytes);
            }
            catch (MalformedMessageException error)
            {
                TieringLogMessages.RecordSkipped(logger, record.Offset, index, error.Message);
            }
            catch (UnsupportedVersionException error)
            {
                throw new KafkaException(ErrorCode.UnsupportedVersion, $"{error.Message} (offset {record.Offset} of partition {index})", error);
            }
        }
        Volatile.Write(ref _nextOffset, batch.NextOffset);
    }
}
