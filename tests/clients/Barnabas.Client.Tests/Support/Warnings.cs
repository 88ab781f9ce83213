using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Support;

/// <summary>Captures logged warnings.</summary>
internal sealed class Warnings(LogLevel lowest = LogLevel.Warning) : ILoggerFactory, ILogger
{
    private readonly TaskCompletionSource<string> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public List<string> Messages { get; } = [];

    public Task<string> FirstAsync() => _first.Task.WaitAsync(TestTimeout.Token);

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) { }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (logLevel < lowest)
            return;
        lock (Messages)
        {
            Messages.Add(formatter(state, exception));
            _first.TrySetResult(Messages[0]);
        }
    }

    public void Dispose() { }
}
