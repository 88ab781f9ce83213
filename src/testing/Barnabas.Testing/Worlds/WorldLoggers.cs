using Microsoft.Extensions.Logging;

namespace Barnabas.Testing.Worlds;

/// <summary>Writes a process's log messages to the event log of its <see cref="World"/>.</summary>
internal sealed class WorldLoggers(World world, SimulatedProcess process) : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("A simulation logs only to its event log.");

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information && !process.IsDead;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
            return;
        var level = logLevel >= LogLevel.Warning ? $"{logLevel}: " : "";
        world.LogEvent(process.Name, $"{level}{formatter(state, exception)}{(exception is null ? "" : $" ({exception.GetType().Name}: {exception.Message})")}");
        if (logLevel >= LogLevel.Error)
            world.ErrorLogged?.Invoke(process, formatter(state, exception), exception);
        else if (logLevel == LogLevel.Warning)
            world.WarningLogged?.Invoke(formatter(state, exception));
    }

    public void Dispose() { }
}
