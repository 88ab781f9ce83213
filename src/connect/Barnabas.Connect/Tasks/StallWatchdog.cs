namespace Barnabas.Connect.Tasks;

/// <summary>
/// Detects that one sequence of calls, such as a task's loop, has stalled. One periodic timer samples the current operation, so that watching an
/// operation neither allocates nor reads the clock. Thread-safe, but the scopes must nest.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="report">Receives the reason when an operation has stalled, and null when it has ended.</param>
internal sealed class StallWatchdog(TimeProvider time, Action<string?> report) : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DefaultThreshold = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private Operation _current;
    private long? _firstSampledAt;
    private bool _isReported;
    private bool _isDisposed;
    private ITimer? _timer;

    /// <summary>Starts sampling.</summary>
    public void Start()
    {
        lock (_gate)
            if (!_isDisposed)
                _timer = time.CreateTimer(_ => Sample(), null, Period, Period);
    }

    /// <summary>
    /// Watches an operation until the scope is disposed. A nested scope temporarily replaces the outer scope, and the outer scope's timer restarts afterwards.
    /// </summary>
    /// <param name="reason">A noun phrase for the awaited result; null for an operation that may take any time.</param>
    /// <param name="subject">Replaces <c>{0}</c> in the reason, if the operation stalls.</param>
    /// <param name="after">The time after which the operation counts as stalled; about five seconds by default.</param>
    public Scope Watch(string? reason, object? subject = null, TimeSpan? after = null) =>
        new(this, Replace(new Operation(reason, subject, after ?? DefaultThreshold)));

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _timer?.Dispose();
        }
    }

    private Operation Replace(Operation next)
    {
        lock (_gate)
        {
            var previous = _current;
            (_current, _firstSampledAt) = (next, null);
            if (_isReported && !_isDisposed)
                report(null);
            _isReported = false;
            return previous;
        }
    }

    private void Sample()
    {
        lock (_gate)
        {
            if (_isDisposed || _isReported || _current.Reason is not { } reason)
                return;
            if (time.GetElapsedTime(_firstSampledAt ??= time.GetTimestamp()) < _current.Threshold)
                return;
            _isReported = true;
            report(reason.Replace("{0}", _current.Subject?.ToString(), StringComparison.Ordinal));
        }
    }

    /// <summary>The duration of one watched operation.</summary>
    internal readonly struct Scope(StallWatchdog watchdog, Operation outer) : IDisposable
    {
        public void Dispose() => watchdog.Replace(outer);
    }

    internal readonly record struct Operation(string? Reason, object? Subject, TimeSpan Threshold);
}
