using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Support;

/// <summary>Captures logged warnings.</summary>
internal sealed class Warnings : ILoggerFactory, ILogger
{
    public List<string> Messages { get; } = [];

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) { }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (logLevel < LogLevel.Warning)
            return;
        lock (Messages)
            Messages.Add(formatter(state, exception));
    }

    public void Dispose() { }
}
