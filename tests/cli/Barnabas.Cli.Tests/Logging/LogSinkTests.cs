using Barnabas.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Tests.Logging;

public sealed class LogSinkTests
{
    [Fact]
    public async Task A_log_directory_that_cannot_be_created_is_reported_once_and_the_console_keeps_logging()
    {
        var console = new StringWriter();
        var path = Path.Combine(typeof(LogSinkTests).Assembly.Location, "logs", "server.log");
        await using (var sink = new LogSink(new LogConsole(console, LogLevel.Error, hasColours: false), path, TimeProvider.System))
        {
            using var loggers = new NodeLoggerFactory(new LogLevels(), new TextLayout(), sink, TimeProvider.System);
            loggers.CreateLogger("test").LogError("Failed to register: {Reason}. Retrying", "The ID is already in use.");
        }

        Assert.Single(console.ToString().Split('\n'), line => line.StartsWith($"Failed to write {path}", StringComparison.Ordinal));
        Assert.Contains("already in use. Retrying", console.ToString(), StringComparison.Ordinal);
    }
}
