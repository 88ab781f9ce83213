using Microsoft.Extensions.Logging;

namespace Barnabas.Server.Logging;

/// <summary>Formats a log entry as a line.</summary>
internal interface ILogLayout
{
    /// <param name="time">The timestamp.</param>
    /// <param name="level">Its level.</param>
    /// <param name="category">The logger.</param>
    /// <param name="id">The event id.</param>
    /// <param name="message">The text.</param>
    /// <param name="values">The structured message arguments, including the template as <c>{OriginalFormat}</c>, or null.</param>
    /// <param name="exception">The exception, or null.</param>
    string Format(
        DateTimeOffset time,
        LogLevel level,
        string category,
        EventId id,
        string message,
        IReadOnlyList<KeyValuePair<string, object?>>? values,
        Exception? exception
    );
}
