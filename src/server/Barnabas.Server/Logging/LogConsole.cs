using Microsoft.Extensions.Logging;

namespace Barnabas.Server.Logging;

/// <summary>Writes log entries to the console.</summary>
/// <param name="output">The output writer.</param>
/// <param name="lowest">The minimum level to write.</param>
/// <param name="hasColours">Whether to colour warnings and errors.</param>
/// <param name="beginExit">Limits the wait for the output's reader, or null if writes cannot block.</param>
internal sealed class LogConsole(TextWriter output, LogLevel lowest, bool hasColours, Action? beginExit = null)
{
    private const string Yellow = "\e[33m";
    private const string Red = "\e[31m";
    private const string Plain = "\e[0m";

    /// <summary>Logs all levels to standard output, like Kafka's servers.</summary>
    public static LogConsole OfServer(HostContext context) => new(context.Out, LogLevel.Trace, context.IsTerminal, context.BeginExit);

    public void Write(LogLevel level, string line)
    {
        if (level < lowest)
            return;
        Try(hasColours && level >= LogLevel.Warning ? $"{(level == LogLevel.Warning ? Yellow : Red)}{line}{Plain}\n" : line + "\n");
    }

    public void Flush() => Try(null);

    /// <summary>Keeps the current and later writes from blocking indefinitely. Thread-safe.</summary>
    public void BeginExit() => beginExit?.Invoke();

    private void Try(string? text)
    {
        try
        {
            if (text is null)
                output.Flush();
            else
                output.Write(text);
        }
        catch (IOException)
        {
            // The pipe or terminal is closed or stalled, which must not interrupt a shutdown. A server's log file is still written.
        }
    }
}
