using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

/// <summary>
/// Counts the failed records that have no delivery handler. A flush reports those that no flush has reported, and all since its caller began to enqueue, so
/// that another caller's flush cannot hide them. Thread-safe.
/// </summary>
internal sealed class UnreportedFailures
{
    private readonly Lock _gate = new();
    private readonly AsyncLocal<Caller?> _caller = new();
    private Task _serializing = Task.CompletedTask;
    private (TopicPartition Partition, KafkaException Error) _last;
    private long _count;
    private long _reported;

    /// <summary>The number of failures that the caller need not learn of. A flush reads it first, so that concurrent flushes all report a failure.</summary>
    public long Reported => Math.Min(Volatile.Read(ref _reported), _caller.Value is { HasFlushed: false } caller ? caller.FailuresBefore : long.MaxValue);

    /// <summary>Marks the caller's execution context before it enqueues a record without a handler. An async method would discard the mark.</summary>
    public void OnEnqueuing()
    {
        if (_caller.Value is not { HasFlushed: false })
            _caller.Value = new(Volatile.Read(ref _count));
    }

    /// <summary>Removes the mark, so that an execution context does not grow with each producer that it has used.</summary>
    public void OnClosing() => _caller.Value = null;

    public void Add(TopicPartition partition, int count, KafkaException error)
    {
        if (count == 0)
            return;
        lock (_gate)
            (_count, _last) = (_count + count, (partition, error));
    }

    /// <summary>Makes <see cref="TakeAsync"/> wait for a record that was accepted before its serializer completed. The task must not fault.</summary>
    public void Expect(Task outcome)
    {
        lock (_gate)
            _serializing = _serializing.IsCompleted ? outcome : Task.WhenAll(_serializing, outcome);
    }

    /// <summary>Returns an exception for the failures after the first <paramref name="reported"/> ones, or null if there are none.</summary>
    public async ValueTask<ProduceException?> TakeAsync(long reported, CancellationToken cancellationToken)
    {
        await Volatile.Read(ref _serializing).WaitAsync(cancellationToken);
        _caller.Value?.HasFlushed = true;
        lock (_gate)
        {
            if (_count == reported)
                return null;
            Volatile.Write(ref _reported, _count);
            var (partition, error) = _last;
            var message = $"Failed to deliver {_count - reported} records that were enqueued without a callback, the last one to {partition}: {error.Message}";
            return new(partition, new KafkaException(error.ErrorCode, message, error));
        }
    }

    private sealed class Caller(long failuresBefore)
    {
        public long FailuresBefore => failuresBefore;

        public bool HasFlushed { get; set; }
    }
}
