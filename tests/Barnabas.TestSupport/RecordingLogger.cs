using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tests.Support;

/// <summary>Records the log messages of all categories as text, with their exceptions.</summary>
public sealed class RecordingLogger : ILoggerFactory, ILogger
{
    private readonly SemaphoreSlim _written = new(0);

    public ConcurrentQueue<(LogLevel Level, string Text)> Lines { get; } = new();

    /// <summary>The messages of level <see cref="LogLevel.Warning"/> and above.</summary>
    public ConcurrentQueue<string> Warnings { get; } = new();

    /// <summary>Waits for the given number of additional lines.</summary>
    public async Task AwaitAsync(int lines, CancellationToken cancellationToken)
    {
        for (var i = 0; i < lines; i++)
            Assert.True(
                await _written.WaitAsync(TimeSpan.FromSeconds(30), cancellationToken),
                $"{i} of {lines} lines were logged:\n{string.Join('\n', Lines)}"
            );
    }

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public ILogger CreateLogger(string categoryName) => this;

    public void Dispose() { }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var text = exception is null ? formatter(state, null) : $"{formatter(state, exception)}: {exception}";
        Lines.Enqueue((logLevel, text));
        if (logLevel >= LogLevel.Warning)
            Warnings.Enqueue(text);
        _written.Release();
    }
}
