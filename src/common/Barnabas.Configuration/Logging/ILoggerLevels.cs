namespace Barnabas.Configuration.Logging;

/// <summary>
/// Log levels that can change at run time. A logger factory implements this to back the BROKER_LOGGER config resource. Logger names are logging categories;
/// levels use log4j's names (TRACE, DEBUG, INFO, WARN, ERROR, FATAL, OFF). Thread-safe.
/// </summary>
public interface ILoggerLevels
{
    /// <summary>The name of the root logger, from which other loggers inherit their level.</summary>
    const string Root = "root";

    /// <summary>The effective level of each logger.</summary>
    IReadOnlyDictionary<string, string> Levels { get; }

    /// <summary>Sets the level of a logger.</summary>
    /// <returns>False if the logger does not exist.</returns>
    bool TrySet(string logger, string level);

    /// <summary>Resets a logger to inherit its parent's level.</summary>
    /// <returns>False if the logger does not exist.</returns>
    bool TryUnset(string logger);
}
