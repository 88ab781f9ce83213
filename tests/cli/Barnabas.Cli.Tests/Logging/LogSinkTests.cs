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

    [Fact]
    public async Task A_truncated_file_is_written_from_its_start()
    {
        var path = Path.GetTempFileName();
        await using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, 0, FileOptions.DeleteOnClose);
        var time = new FixedClock(File.GetLastWriteTimeUtc(path));
        await using (var sink = new LogSink(null, path, time))
        {
            using var loggers = new NodeLoggerFactory(new LogLevels(), new TextLayout(), sink, time);
            loggers.CreateLogger("test").LogError("first");
            while (file.Length == 0)
                await Task.Delay(10, TestContext.Current.CancellationToken);
            file.SetLength(0);
            loggers.CreateLogger("test").LogError("second");
        }

        Assert.Equal('[', file.ReadByte());
    }

    // Prevents the hourly roll.
    private sealed class FixedClock(DateTimeOffset now) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;
    }
}
