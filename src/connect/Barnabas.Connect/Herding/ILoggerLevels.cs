using System.ComponentModel;

namespace Barnabas.Connect.Herding;

/// <summary>The logger levels that <c>/admin/loggers</c> reads and sets (KIP-495). Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ILoggerLevels
{
    /// <summary>The loggers with an explicit level, and the time of the last change in Unix epoch milliseconds (null if unchanged since startup).</summary>
    IReadOnlyDictionary<string, (string Level, long? ModifiedMs)> All { get; }

    /// <summary>Returns a logger's own level or that of its nearest ancestor, or null if the logger is unknown.</summary>
    (string Level, long? ModifiedMs)? Find(string logger);

    /// <summary>Sets the level of a logger and all its descendants.</summary>
    /// <returns>The affected loggers.</returns>
    IReadOnlyList<string> Set(string logger, string level);
}
