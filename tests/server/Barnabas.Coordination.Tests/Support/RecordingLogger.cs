using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Tests.Support;

/// <summary>Collects warnings and errors, each with the message of its exception.</summary>
internal sealed class RecordingLogger : ILogger
{
    public List<string> Messages { get; } = [];

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Messages.Add($"{formatter(state, exception)} {exception?.Message}");
}
