using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producer;

/// <summary>
/// Logs failed records whose result the application does not receive. The first failure of each topic and error is logged immediately. Further ones are
/// counted, and logged once per interval and at disposal. Thread-safe.
/// </summary>
internal sealed class UnobservedFailures(TimeProvider time, ILogger logger) : IDisposable
{
    private const int MaxCauses = 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    private static readonly (string, string) OtherCauses = ("other topics", "various errors");

    // The causes that were logged in this interval, and the records that have failed since.
    private readonly Dictionary<(string Topic, string Error), (long Count, string Reason)> _suppressed = [];
    private ITimer? _timer;
    private bool _isDisposed;

    /// <param name="topic">The topic of the records.</param>
    /// <param name="count">The number of records.</param>
    /// <param name="error">The name of the error code.</param>
    /// <param name="reason">The error message.</param>
    public void Add(string topic, int count, string error, string reason)
    {
        lock (_suppressed)
        {
            var cause = _suppressed.Count < MaxCauses || _suppressed.ContainsKey((topic, error)) ? (topic, error) : OtherCauses;
            if (_suppressed.TryGetValue(cause, out var earlier))
            {
                _suppressed[cause] = (earlier.Count + count, reason);
                return;
            }

            if (!_isDisposed)
            {
                _suppressed[cause] = (0, reason);
                _timer ??= time.CreateTimer(static state => ((UnobservedFailures)state!).LogSuppressed(), this, Interval, Interval);
            }
        }

        ProducerLogMessages.DeliveryFailed(logger, count, topic, error, reason.TrimEnd('.'));
    }

    public void Dispose()
    {
        lock (_suppressed)
            _isDisposed = true;
        LogSuppressed();
    }

    private void LogSuppressed()
    {
        List<KeyValuePair<(string Topic, string Error), (long Count, string Reason)>> due;
        lock (_suppressed)
        {
            due = [.. _suppressed.Where(static entry => entry.Value.Count > 0)];
            _suppressed.Clear();
            foreach (var (cause, failures) in _isDisposed ? [] : due)
                _suppressed[cause] = (0, failures.Reason);
            if (_suppressed.Count == 0)
            {
                _timer?.Dispose();
                _timer = null;
            }
        }

        foreach (var ((topic, error), (count, reason)) in due)
            ProducerLogMessages.DeliveryFailed(logger, count, topic, error, reason.TrimEnd('.'));
    }
}
