using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Limits how often each warning or error is logged, for messages that repeat with every request or retry during an outage.
/// The first message after a gap reports how many were suppressed. Thread-safe.
/// </summary>
internal sealed class ThrottledLogger(ILogger inner, TimeProvider time) : ILogger
{
    private const int MaxMessagesPerWindow = 3;
    private static readonly TimeSpan WindowLength = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, (long StartTimestamp, long Count)> _windows = [];

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var suppressed = 0L;
        if (logLevel >= LogLevel.Warning && !TryAdmit(eventId.Id, out suppressed))
            return;
        inner.Log(logLevel, eventId, state, exception, suppressed == 0 ? formatter : FormatWithCount);

        string FormatWithCount(TState values, Exception? cause) => $"{formatter(values, cause)} ({suppressed} similar messages were suppressed.)";
    }

    private bool TryAdmit(int eventId, out long suppressed)
    {
        lock (_lock)
        {
            suppressed = 0;
            if (!_windows.TryGetValue(eventId, out var window) || time.GetElapsedTime(window.StartTimestamp) >= WindowLength)
            {
                suppressed = Math.Max(window.Count - MaxMessagesPerWindow, 0);
                window = (time.GetTimestamp(), 0);
            }

            _windows[eventId] = (window.StartTimestamp, window.Count + 1);
            return window.Count < MaxMessagesPerWindow;
        }
    }
}
