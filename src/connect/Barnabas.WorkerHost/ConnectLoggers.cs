using System.Collections.Concurrent;
using Barnabas.Server.Logging;
using Microsoft.Extensions.Logging;
using ILoggerLevels = Barnabas.Connect.Herding.ILoggerLevels;

namespace Barnabas.WorkerHost;

/// <summary>Exposes the process's log levels to the Connect REST API. Does not own the logger factory.</summary>
internal sealed class ConnectLoggers(NodeLoggerFactory loggers, TimeProvider time) : ILoggerFactory, ILoggerLevels
{
    private readonly ConcurrentDictionary<string, long> _modified = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, (string Level, long? ModifiedMs)> All =>
        loggers.Levels.ToDictionary(logger => logger.Key, logger => (logger.Value, ModifiedOf(logger.Key)));

    /// <inheritdoc/>
    public (string Level, long? ModifiedMs)? Find(string logger)
    {
        var levels = loggers.Levels;
        for (var name = logger; ; name = name[..name.LastIndexOf('.')])
        {
            if (levels.TryGetValue(name, out var level))
                return (level, ModifiedOf(name));
            if (!name.Contains('.'))
                return (levels[Barnabas.Configuration.Logging.ILoggerLevels.Root], null);
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Set(string logger, string level)
    {
        var isRoot = logger == Barnabas.Configuration.Logging.ILoggerLevels.Root;
        // Create the logger so that the level applies even if it has not been used yet.
        _ = loggers.CreateLogger(logger);
        var affected = loggers.Levels.Keys.Where(name => isRoot || name == logger || name.StartsWith(logger + ".", StringComparison.Ordinal)).ToList();
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var name in affected)
        {
            loggers.TrySet(name, level == "ALL" ? "TRACE" : level);
            _modified[name] = now;
        }

        return affected;
    }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => loggers.CreateLogger(categoryName);

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    /// <inheritdoc/>
    public void Dispose()
    {
        // The caller owns the factory.
    }

    private long? ModifiedOf(string name) => _modified.TryGetValue(name, out var at) ? at : null;
}
