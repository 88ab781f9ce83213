using System.Globalization;

namespace Confluent.Kafka;

/// <summary>A client log message.</summary>
public class LogMessage
{
    /// <summary>Creates a log message.</summary>
    public LogMessage(string name, SyslogLevel level, string facility, string message)
    {
        Name = name;
        Level = level;
        Facility = facility;
        Message = message;
    }

    /// <summary>The client's name.</summary>
    public string Name { get; }

    /// <summary>The severity.</summary>
    public SyslogLevel Level { get; }

    /// <summary>The component that logged the message.</summary>
    public string Facility { get; }

    /// <summary>The text.</summary>
    public string Message { get; }

    /// <summary>Converts the level to the numeric scale of another logging system.</summary>
    public int LevelAs(LogLevelType type) =>
        type switch
        {
            LogLevelType.SysLogLevel => (int)Level,
            LogLevelType.MicrosoftExtensionsLogging => Level switch
            {
                <= SyslogLevel.Critical => 5,
                SyslogLevel.Error => 4,
                SyslogLevel.Warning => 3,
                SyslogLevel.Notice or SyslogLevel.Info => 2,
                _ => 1,
            },
            LogLevelType.SystemDiagnostics => Level switch
            {
                <= SyslogLevel.Error => 1,
                SyslogLevel.Warning => 2,
                SyslogLevel.Notice or SyslogLevel.Info => 3,
                _ => 4,
            },
            _ => throw new ArgumentOutOfRangeException(nameof(type), type, "Unknown log level type."),
        };
}

/// <summary>Built-in log handlers.</summary>
public static class Loggers
{
    /// <summary>Writes messages to the standard error stream.</summary>
    public static void ConsoleLogger(LogMessage logInfo) =>
        Console.Error.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{logInfo.Level}|{TimeProvider.System.GetLocalNow():yyyy-MM-dd HH:mm:ss.fff}|{logInfo.Name}|{logInfo.Facility}| {logInfo.Message}"
            )
        );
}
