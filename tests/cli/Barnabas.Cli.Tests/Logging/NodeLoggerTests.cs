using System.Text.Json;
using Barnabas.Cli.Tests.Support;
using Barnabas.Server.Logging;
using Barnabas.Testing;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Tests.Logging;

public sealed class NodeLoggerTests
{
    private static readonly ManualTimeProvider Time = new(new DateTimeOffset(2026, 3, 4, 5, 6, 7, 89, TimeSpan.Zero));

    [Fact]
    public async Task The_configs_tool_changes_log_levels_at_run_time_using_Kafka_logger_names()
    {
        await using var sink = new LogSink(null, null, TimeProvider.System);
        using var loggers = new NodeLoggerFactory(new LogLevels(), new TextLayout(), sink, TimeProvider.System);
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Loggers = loggers });
        var network = loggers.CreateLogger("Barnabas.Network");
        Assert.False(network.IsEnabled(LogLevel.Debug));

        var set = await VerbRun.RunAsync(
            "kafka-configs",
            "--bootstrap-server",
            broker.BootstrapServers,
            "--alter",
            "--broker-logger",
            "1",
            "--add-config",
            "kafka.network=DEBUG"
        );
        Assert.Equal("Completed updating config for broker-logger 1.\n", set.Out);
        Assert.True(network.IsEnabled(LogLevel.Debug));
        var shown = await VerbRun.RunAsync("kafka-configs", "--bootstrap-server", broker.BootstrapServers, "--describe", "--broker-logger", "1");
        Assert.Contains("  kafka.network=DEBUG sensitive=false synonyms={}\n", shown.Out);
        Assert.Contains("  Barnabas.Network=DEBUG ", shown.Out);
        Assert.Contains("  root=INFO ", shown.Out);

        await VerbRun.RunAsync(
            "kafka-configs",
            "--bootstrap-server",
            broker.BootstrapServers,
            "--alter",
            "--broker-logger",
            "1",
            "--delete-config",
            "kafka.network"
        );
        Assert.False(network.IsEnabled(LogLevel.Debug));
        var unknown = await VerbRun.RunAsync(
            "kafka-configs",
            "--bootstrap-server",
            broker.BootstrapServers,
            "--alter",
            "--broker-logger",
            "1",
            "--add-config",
            "no.such=DEBUG"
        );
        Assert.Contains("Invalid broker logger(s): no.such", unknown.Error);
        var level = await VerbRun.RunAsync(
            "kafka-configs",
            "--bootstrap-server",
            broker.BootstrapServers,
            "--alter",
            "--broker-logger",
            "1",
            "--add-config",
            "root=LOUD"
        );
        Assert.Contains(
            "Cannot set the log level of root to LOUD as it is not a supported log level. Valid log levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN",
            level.Error
        );
    }

    [Fact]
    public void Warnings_and_errors_are_coloured_on_a_terminal()
    {
        using var output = new StringWriter();
        var console = new LogConsole(output, LogLevel.Information, hasColours: true);
        console.Write(LogLevel.Debug, "details");
        console.Write(LogLevel.Information, "news");
        console.Write(LogLevel.Warning, "late");
        console.Write(LogLevel.Error, "lost");
        Assert.Equal("news\n\e[33mlate\e[0m\n\e[31mlost\e[0m\n", output.ToString());
    }

    [Fact]
    public void TextLayout_matches_the_Kafka_log_format() => Assert.Equal("[2026-03-04 05:06:07,089] WARN it is late (Barnabas.Test)", Line(new TextLayout()));

    [Fact]
    public void JsonLayout_writes_the_time_level_message_and_structured_values()
    {
        using var json = JsonDocument.Parse(Line(new JsonLayout()));
        Assert.Equal("2026-03-04T05:06:07.089Z", json.RootElement.GetProperty("time").GetString());
        Assert.Equal("WARN", json.RootElement.GetProperty("level").GetString());
        Assert.Equal("it is late", json.RootElement.GetProperty("message").GetString());
        Assert.Equal(7, json.RootElement.GetProperty("values").GetProperty("Minutes").GetInt32());
    }

    private static string Line(ILogLayout layout) =>
        layout.Format(
            Time.GetLocalNow(),
            LogLevel.Warning,
            "Barnabas.Test",
            new EventId(5),
            "it is late",
            [new("Minutes", 7), new("{OriginalFormat}", "it is late")],
            null
        );
}
