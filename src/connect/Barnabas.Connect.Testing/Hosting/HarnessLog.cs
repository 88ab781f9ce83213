using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Testing.Hosting;

/// <summary>The most recent log entries of the harness and its workers. Thread-safe.</summary>
internal sealed class HarnessLog
{
    private const int MaxEntries = 10_000;

    private readonly Lock _gate = new();
    private readonly Queue<string> _entries = [];
    private readonly long _start = TimeProvider.System.GetTimestamp();

    public string Text => Tail(MaxEntries);

    public string Tail(int count)
    {
        lock (_gate)
            return string.Join('\n', _entries.TakeLast(count));
    }

    public void Add(string source, string message)
    {
        var entry = string.Create(CultureInfo.InvariantCulture, $"{TimeProvider.System.GetElapsedTime(_start).TotalSeconds, 8:F3} s  {source}: {message}");
        lock (_gate)
        {
            if (_entries.Count == MaxEntries)
                _entries.Dequeue();
            _entries.Enqueue(entry);
        }
    }

    /// <summary>Creates the loggers of one worker. They are silent once that worker has crashed.</summary>
    public ILoggerFactory CreateLoggers(string worker, CancellationToken crashed) => new Loggers(this, worker, crashed);

    private sealed class Loggers(HarnessLog log, string worker, CancellationToken crashed) : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("The harness logger does not support additional providers.");

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information && !crashed.IsCancellationRequested;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                log.Add(worker, $"{logLevel}: {formatter(state, exception)}{(exception is null ? "" : $"\n{exception}")}");
        }

        public void Dispose()
        {
            // The log outlives the worker.
        }
    }
}
