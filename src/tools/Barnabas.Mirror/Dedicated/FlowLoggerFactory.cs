using Microsoft.Extensions.Logging;

namespace Barnabas.Mirror.Dedicated;

/// <summary>Starts each log message with its flow, because the connectors of all flows have the same names. Does not own the inner factory.</summary>
internal sealed class FlowLoggerFactory(ILoggerFactory inner, string flow) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new FlowLogger(inner.CreateLogger(categoryName), flow);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The inner factory outlives the flows.
    }

    private sealed class FlowLogger(ILogger inner, string flow) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            inner.Log(logLevel, eventId, state, exception, (values, error) => Label(formatter(values, error)));

        // The connectors' own messages already start with the flow.
        private string Label(string message) =>
            $"[{flow}] {(message.StartsWith(flow + ": ", StringComparison.Ordinal) ? message[(flow.Length + 2)..] : message)}";
    }
}
