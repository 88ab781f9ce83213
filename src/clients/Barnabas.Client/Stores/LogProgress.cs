using Barnabas.Protocol;

namespace Barnabas.Client.Stores;

/// <summary>Tracks the read position of a topic-backed store, the callers waiting for it, and read failures. Thread-safe.</summary>
internal sealed class LogProgress(TimeProvider time)
{
    // Longer than a leader election or a broker restart.
    private static readonly TimeSpan ProblemDelay = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly List<Waiter> _waiters = [];
    private IReadOnlyDictionary<TopicPartition, long> _positions = new Dictionary<TopicPartition, long>();
    private DateTimeOffset _caughtUpAt = time.GetUtcNow();
    private (string Message, long Since)? _failure;

    /// <summary>The time up to which the reader has caught up: the listener has received every record that was written earlier.</summary>
    public DateTimeOffset CaughtUpAt
    {
        get
        {
            lock (_gate)
                return _caughtUpAt;
        }
    }

    public bool HasWaiters
    {
        get
        {
            lock (_gate)
                return _waiters.Count > 0;
        }
    }

    /// <summary>Whether an error has occurred since the reader last reached the end.</summary>
    public bool IsFailing
    {
        get
        {
            lock (_gate)
                return _failure is not null;
        }
    }

    /// <summary>The last error, if the reader has been failing for some time.</summary>
    public string? Problem
    {
        get
        {
            lock (_gate)
                return _failure is var (message, since) && time.GetElapsedTime(since) >= ProblemDelay ? message : null;
        }
    }

    /// <summary>Returns a task that completes when the reader reaches the end offsets, which were requested at <paramref name="requestedAt"/>.</summary>
    public Task Add(IReadOnlyDictionary<TopicPartition, long> ends, DateTimeOffset requestedAt)
    {
        var waiter = new Waiter(ends, requestedAt, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate)
        {
            if (!TryComplete(waiter))
                _waiters.Add(waiter);
        }

        return waiter.Done.Task;
    }

    public void Remove(Task waiting)
    {
        lock (_gate)
            _waiters.RemoveAll(waiter => waiter.Done.Task == waiting);
    }

    public void Advance(IReadOnlyDictionary<TopicPartition, long> positions)
    {
        lock (_gate)
        {
            _positions = positions;
            _waiters.RemoveAll(TryComplete);
        }
    }

    public void MarkCaughtUp(DateTimeOffset at)
    {
        lock (_gate)
            _caughtUpAt = at > _caughtUpAt ? at : _caughtUpAt;
    }

    public void MarkFailing(string message)
    {
        lock (_gate)
            _failure = (message, _failure?.Since ?? time.GetTimestamp());
    }

    public void FailWaiters(Exception error)
    {
        lock (_gate)
        {
            foreach (var waiter in _waiters)
                waiter.Done.TrySetException(error);
            _waiters.Clear();
        }
    }

    private bool TryComplete(Waiter waiter)
    {
        if (waiter.Ends.Any(end => _positions.GetValueOrDefault(end.Key) < end.Value))
            return false;
        MarkCaughtUp(waiter.RequestedAt);
        _failure = null;
        waiter.Done.TrySetResult();
        return true;
    }

    private sealed record Waiter(IReadOnlyDictionary<TopicPartition, long> Ends, DateTimeOffset RequestedAt, TaskCompletionSource Done);
}
