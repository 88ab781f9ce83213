using Barnabas.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Tests.Logging;

/// <summary>Tests for reading levels from typical log4j files.</summary>
public sealed class LogLevelsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-levels").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Override_applies_levels_from_the_given_log4j_file_and_then_from_the_container_variables()
    {
        var file = Path.Combine(_folder, "audit.properties");
        File.WriteAllText(file, "log4j.logger.kafka.authorizer.logger=DEBUG, authorizerAppender\nlog4j.logger.kafka.log=DEBUG");
        var levels = LogLevels.Load(_folder, "log4j");
        levels.Override(file, "WARN", "kafka.log=ERROR, nonsense");
        Assert.Equal((LogLevel.Debug, LogLevel.Error, LogLevel.Warning), (levels.Of("kafka.authorizer.logger"), levels.Of("Barnabas.Storage"), levels.Root));
        Assert.Contains("nonsense", Assert.Single(levels.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Appender_levels_do_not_affect_loggers()
    {
        var levels = Yaml(
            """
            Configuration:
              Appenders:
                Console:
                  name: STDOUT
                  ThresholdFilter:
                    level: FATAL
              Loggers:
                Root:
                  level: INFO
                  AppenderRef:
                    - ref: STDOUT
                      level: ERROR
                Logger:
                  - name: kafka
                    AppenderRef: { ref: STDOUT, level: ERROR }
                    level: WARN # quiet
            """
        );
        Assert.Equal((LogLevel.Information, LogLevel.Warning), (levels.Root, levels.Of("kafka.server")));
        Assert.Empty(levels.Problems);
    }

    [Fact]
    public void A_logger_level_can_precede_the_logger_name()
    {
        var levels = Yaml(
            """
            Configuration:
              Loggers:
                Root: {level: "ERROR"}
                Logger:
                - level: WARN
                  name: kafka
                -
                  level: DEBUG
                  name: kafka.controller
                - {name: 'kafka.log', level: TRACE}
            """
        );
        Assert.Equal(
            (LogLevel.Error, LogLevel.Warning, LogLevel.Debug, LogLevel.Trace),
            (levels.Root, levels.Of("kafka"), levels.Of("kafka.controller"), levels.Of("kafka.log"))
        );
    }

    [Fact]
    public void Log4j_YAML_accepts_a_single_logger_instead_of_a_list() =>
        Assert.Equal(LogLevel.Debug, Yaml("Configuration:\n  Loggers:\n    Logger:\n      name: kafka\n      level: DEBUG\n").Of("kafka"));

    [Fact]
    public void A_Windows_path_in_a_log4j_file_does_not_break_parsing()
    {
        var levels = Properties(
            "log4j.appender.file.File=C:\\users\\kafka\\server.log\nlog4j.rootLogger=WARN, file\nlog4j.logger.kafka=DEBUG\n"
                + "logger.a.name=kafka.log\nlogger.a.level=ERROR\n"
        );
        Assert.Equal((LogLevel.Warning, LogLevel.Debug, LogLevel.Error), (levels.Root, levels.Of("kafka"), levels.Of("kafka.log")));
    }

    [Fact]
    public void An_invalid_level_is_reported_with_its_file_and_line()
    {
        Assert.StartsWith(
            $"{Path.Combine(_folder, "log4j.properties")}, line 2: invalid log level LOUD; root stays at INFO",
            Assert.Single(Properties("\nlog4j.rootLogger=LOUD, stdout\n").Problems),
            StringComparison.Ordinal
        );
        File.Delete(Path.Combine(_folder, "log4j.properties"));
        Assert.StartsWith(
            $"{Path.Combine(_folder, "log4j2.yaml")}, line 4: invalid log level INFOO; root stays at INFO",
            Assert.Single(Yaml("Configuration:\n  Loggers:\n    Root:\n      level: INFOO\n").Problems),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Configuration:\n  Loggers: a: b\n")]
    [InlineData("Configuration:\n  Loggers: [a\n  Root: {\nb: c\n")]
    [InlineData("a: &a [*a]\n")]
    public void Invalid_YAML_is_reported(string text) => Assert.Contains("are not applied", Assert.Single(Yaml(text).Problems), StringComparison.Ordinal);

    private LogLevels Yaml(string text) => Load("log4j2.yaml", text);

    private LogLevels Properties(string text) => Load("log4j.properties", text);

    [Fact]
    public void A_root_level_in_the_properties_file_replaces_the_yaml_and_appenders_cause_a_warning()
    {
        Load("log4j2.yaml", "Configuration:\n  Loggers:\n    Logger:\n      - name: kafka\n        level: INFO\n");
        var levels = Load("log4j.properties", "log4j.rootLogger=DEBUG, file\nlog4j.appender.file.File=/var/log/kafka.log\n");
        Assert.Equal(LogLevel.Debug, levels.Of("Barnabas.Broker"));
        Assert.Contains("LOG_DIR", Assert.Single(levels.Problems), StringComparison.Ordinal);
    }

    private LogLevels Load(string name, string text)
    {
        File.WriteAllText(Path.Combine(_folder, name), text);
        return LogLevels.Load(_folder, "log4j");
    }
}
