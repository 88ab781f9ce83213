using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>Keeps values from config providers out of a node's log and startup errors. Used only if the node has providers. Thread-safe.</summary>
internal sealed class RedactingLoggerFactory(ILoggerFactory inner, ResolvedValues initial) : ILoggerFactory
{
    private volatile ResolvedValues _values = initial;

    public ILoggerFactory Inner => inner;

    /// <summary>Wraps a node's loggers if its configuration names config providers.</summary>
    public static ILoggerFactory For(BrokerConfig config, ILoggerFactory loggers) =>
        config.GetList("config.providers").Count == 0 ? loggers : new RedactingLoggerFactory(loggers, config.Resolved);

    /// <summary>Returns a redacted exception to throw in place of a startup error, or null if the error reveals no value from a config provider.</summary>
    public static ConfigException? Redact(BrokerConfig config, Exception error)
    {
        if (config.Resolved.IsEmpty || error is OperationCanceledException)
            return null;
        if (error is ConfigException invalid)
            return config.Resolved.Redact(invalid);
        var text = error.ToString();
        return config.Resolved.Redact(text) == text ? null : new ConfigException(config.Resolved.Redact(error.Message));
    }

    /// <summary>Applies a configuration change at run time.</summary>
    public void Update(BrokerConfig config) => _values = config.Resolved;

    public ILogger CreateLogger(string categoryName) => new Logger(this, inner.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <summary>Does nothing: the caller owns the wrapped factory.</summary>
    public void Dispose() { }

    private sealed class Logger(RedactingLoggerFactory factory, ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!inner.IsEnabled(logLevel))
                return;
            var text = exception is null ? formatter(state, null) : $"{formatter(state, exception)}{Environment.NewLine}{exception}";
            var redacted = factory._values.Redact(text);
            // A redacted entry loses its structured fields and its exception object, which hold the same values.
            if (redacted == text)
                inner.Log(logLevel, eventId, state, exception, formatter);
            else
                inner.Log(logLevel, eventId, redacted, null, static (message, _) => message);
        }
    }
}
