namespace Barnabas.Connect.Stores;

/// <summary>Detects that none of the writes to a <see cref="KafkaLog"/> succeed. Thread-safe.</summary>
internal sealed class WriteProgress(TimeProvider time)
{
    // Longer than a failover.
    private static readonly TimeSpan ProblemDelay = TimeSpan.FromSeconds(30);

    // Longer than the intervals in which status records and offset commits are retried by default.
    private static readonly TimeSpan FailureExpiry = TimeSpan.FromSeconds(90);

    private readonly Lock _gate = new();
    private int _inFlight;
    private long _lastEnd;
    private long? _unacknowledgedSince;
    private string? _lastError;

    /// <summary>The cause, if writes have been attempted for some time without success.</summary>
    public string? Problem
    {
        get
        {
            lock (_gate)
            {
                // A write that was cancelled, or failed once, and is not retried says nothing about the topic's current state.
                if (IsIdle || (_inFlight == 0 && _lastError is null))
                    return null;
                var lastAttempt = _inFlight > 0 ? time.GetTimestamp() : _lastEnd;
                if (_unacknowledgedSince is not { } since || time.GetElapsedTime(since, lastAttempt) < ProblemDelay)
                    return null;
                return _lastError ?? "The brokers do not acknowledge writes. Check the leaders of its partitions, their ISR and min.insync.replicas.";
            }
        }
    }

    private bool IsIdle => _inFlight == 0 && time.GetElapsedTime(_lastEnd) > FailureExpiry;

    public void OnStarted()
    {
        lock (_gate)
        {
            if (IsIdle || _unacknowledgedSince is null)
                (_unacknowledgedSince, _lastError) = (time.GetTimestamp(), null);
            _inFlight++;
        }
    }

    /// <summary>Ends a write whose result shows that the topic is writable.</summary>
    public void OnAcknowledged()
    {
        lock (_gate)
            (_inFlight, _lastEnd, _unacknowledgedSince) = (_inFlight - 1, time.GetTimestamp(), null);
    }

    /// <summary>Ends a write that failed, or whose caller stopped waiting (<paramref name="error"/> is null).</summary>
    public void OnFailed(string? error)
    {
        lock (_gate)
            (_inFlight, _lastEnd, _lastError) = (_inFlight - 1, time.GetTimestamp(), error ?? _lastError);
    }
}
