using Microsoft.Extensions.Logging;

namespace Barnabas.Streams.Tests;

/// <summary>Writes an application's log to the test output, and passes the values of each entry to an optional callback.</summary>
internal sealed class TestLog(Action<string?, IReadOnlyDictionary<string, object?>>? seen = null) : ILoggerProvider, ILogger
{
    private readonly ITestOutputHelper _output = TestContext.Current.TestOutputHelper!;

    public Client.ClientEnvironment Environment => Client.ClientEnvironment.ForProgram(new LoggerFactory([this]));

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        _output.WriteLine($"{DateTime.UtcNow:mm:ss.fff} {formatter(state, exception)} {exception}");
        if (state is IReadOnlyList<KeyValuePair<string, object?>> values)
            seen?.Invoke(eventId.Name, values.ToDictionary());
    }

    public void Dispose()
    {
        // The test owns the output.
    }
}
