using System.Collections.Concurrent;
using Barnabas.Connect.Herding;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tests.Support;

/// <summary>Records everything that is logged, at every level: messages, structured values and exceptions.</summary>
internal sealed class RecordingLoggers : ILoggerFactory, ILogger, ILoggerLevels
{
    private readonly ConcurrentQueue<string> _lines = [];

    public string Text => string.Join('\n', _lines);

    public IReadOnlyDictionary<string, (string Level, long? ModifiedMs)> All => new Dictionary<string, (string, long?)> { ["root"] = ("TRACE", null) };

    public (string Level, long? ModifiedMs)? Find(string logger) => All["root"];

    public IReadOnlyList<string> Set(string logger, string level) => throw new NotSupportedException();

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Enqueue($"{formatter(state, exception)} {string.Join(' ', state as IEnumerable<KeyValuePair<string, object?>> ?? [])} {exception}");

    public void Dispose() => _lines.Clear();
}
