using Barnabas.Client;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Secrets;

/// <summary>Creates loggers that mask secrets in messages, structured values and exceptions. Does not own the inner factory. Thread-safe.</summary>
internal sealed class MaskingLoggerFactory(ILoggerFactory inner, SecretMask mask) : ILoggerFactory
{
    /// <summary>Returns the environment with loggers that apply the mask.</summary>
    public static ClientEnvironment Wrap(ClientEnvironment environment, SecretMask mask) =>
        mask.IsEmpty ? environment : environment with { LoggerFactory = new MaskingLoggerFactory(environment.LoggerFactory, mask) };

    public ILogger CreateLogger(string categoryName) => new MaskingLogger(inner.CreateLogger(categoryName), mask);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The inner factory outlives connectors and tasks.
    }

    private sealed class MaskingLogger(ILogger inner, SecretMask mask) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;
            var message = mask.Apply(formatter(state, exception));
            var values = (state as IEnumerable<KeyValuePair<string, object?>> ?? []).Select(pair => KeyValuePair.Create(pair.Key, Masked(pair.Value)));
            inner.Log(logLevel, eventId, values.ToList(), exception is null ? null : mask.Apply(exception), (_, _) => message);
        }

        private object? Masked(object? value) => value?.ToString() is { } text && mask.Apply(text) is var masked && masked != text ? masked : value;
    }
}
