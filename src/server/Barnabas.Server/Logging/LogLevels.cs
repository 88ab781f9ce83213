using Barnabas.Configuration;
using Barnabas.Configuration.Logging;
using Microsoft.Extensions.Logging;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Barnabas.Server.Logging;

/// <summary>
/// Per-logger levels, read from log4j configuration files. The longest matching name prefix wins. Kafka package names map to the equivalent Barnabas
/// namespaces.
/// </summary>
internal sealed class LogLevels
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, LogLevel> _loggers = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _problems = [];

    /// <summary>The level for loggers that match no configured name.</summary>
    public LogLevel Root { get; private set; } = LogLevel.Information;

    /// <summary>The invalid entries, each with its file and line. Valid entries still apply.</summary>
    public IReadOnlyList<string> Problems => _problems;

    /// <summary>Reads <c>NAME2.yaml</c> and <c>NAME.properties</c> from the config directory. The properties file takes precedence.</summary>
    public static LogLevels Load(string folder, string name)
    {
        var levels = new LogLevels();
        var yaml = Path.Combine(folder, name + "2.yaml");
        if (File.Exists(yaml))
            levels.Read(yaml, levels.ReadYaml);
        var properties = Path.Combine(folder, name + ".properties");
        if (File.Exists(properties))
            levels.Read(properties, levels.ReadProperties);
        return levels;
    }

    /// <summary>Applies the log levels set by launch scripts and containers. These levels take precedence over the files in the config directory.</summary>
    /// <param name="file">The log4j file that a system property names, or null.</param>
    /// <param name="rootLevel">KAFKA_LOG4J_ROOT_LOGLEVEL, or null.</param>
    /// <param name="loggers">KAFKA_LOG4J_LOGGERS, as <c>name=LEVEL,name=LEVEL</c>, or null.</param>
    public void Override(string? file, string? rootLevel, string? loggers)
    {
        if (file is not null)
        {
            var extension = Path.GetExtension(file).ToUpperInvariant();
            if (!File.Exists(file))
                _problems.Add($"The log4j configuration {file} does not exist; its levels are not applied");
            else if (extension is ".YAML" or ".YML")
                Read(file, ReadYaml);
            else if (extension is ".XML" or ".JSON")
                _problems.Add($"The levels in {file} are not applied: only log4j files in YAML or properties format are supported");
            else
                Read(file, ReadProperties);
        }
        if (rootLevel is { Length: > 0 } && !TrySet(ILoggerLevels.Root, rootLevel.Trim()))
            _problems.Add($"KAFKA_LOG4J_ROOT_LOGLEVEL: {rootLevel} is not a valid level");
        foreach (var entry in (loggers ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (entry.Split('=', StringSplitOptions.TrimEntries) is not [var name, var level] || !TrySet(name, level))
                _problems.Add($"KAFKA_LOG4J_LOGGERS: {entry} is not of the form name=LEVEL");
        }
    }

    /// <summary>The level of a logger.</summary>
    public LogLevel Of(string category)
    {
        lock (_lock)
        {
            for (var name = category; ; )
            {
                if (_loggers.TryGetValue(name, out var level))
                    return level;
                var dot = name.LastIndexOf('.');
                if (dot < 0)
                    return Root;
                name = name[..dot];
            }
        }
    }

    /// <summary>The loggers with an explicit level, plus the mapped Kafka logger names.</summary>
    public IReadOnlyList<string> Names
    {
        get
        {
            lock (_lock)
                return [.. _loggers.Keys.Union(KafkaLoggers.Names, StringComparer.OrdinalIgnoreCase)];
        }
    }

    /// <summary>Sets the level of a named logger or the root logger.</summary>
    /// <returns>False if the text is not a valid level.</returns>
    public bool TrySet(string name, string text)
    {
        if (Parse(text) is not { } level)
            return false;
        lock (_lock)
        {
            if (name == ILoggerLevels.Root)
                Root = level;
            else
                foreach (var resolved in ResolveAliases(name))
                    _loggers[resolved] = level;
        }
        return true;
    }

    /// <summary>Removes a logger's explicit level.</summary>
    public void Unset(string name)
    {
        lock (_lock)
        {
            foreach (var resolved in ResolveAliases(name))
                _loggers.Remove(resolved);
        }
    }

    /// <summary>log4j's name of a level.</summary>
    public static string NameOf(LogLevel level) =>
        level switch
        {
            LogLevel.Trace => "TRACE",
            LogLevel.Debug => "DEBUG",
            LogLevel.Information => "INFO",
            LogLevel.Warning => "WARN",
            LogLevel.Error => "ERROR",
            LogLevel.Critical => "FATAL",
            _ => "OFF",
        };

    // log4j 1 has log4j.rootLogger=LEVEL, APPENDER and log4j.logger.NAME=..., log4j 2 rootLogger.level, and logger.ID.name with logger.ID.level.
    private void Read(string path, Action<string> read)
    {
        try
        {
            read(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ConfigException or InvalidOperationException)
        {
            _problems.Add($"The levels in {path} are not applied: {error.Message}");
        }
        catch (YamlException error)
        {
            _problems.Add($"The levels in {path} are not applied: line {error.Start.Line} is not valid YAML. {error.Message}");
        }
    }

    private void ReadProperties(string path)
    {
        var entries = PropertiesFile.ReadLeniently(path);
        // A file with a root level is a complete configuration, so the levels of log4j2.yaml must not override it.
        if (entries.Any(entry => IsRootKey(entry.Key) && Parse(entry.Value.Split(',')[0].Trim()) is not null))
            _loggers.Clear();
        if (entries.Where(entry => ChangesOutput(entry.Key, entry.Value.Trim())).Select(entry => entry.Key).FirstOrDefault() is { } ignored)
            _problems.Add($"{path}: {ignored} and other appender settings are ignored. Set the variable LOG_DIR, or barnabas.log.format");
        foreach (var (key, value, line, _) in entries)
        {
            var level = value.Split(',')[0];
            if (IsRootKey(key))
                ApplyLevel(ILoggerLevels.Root, level, path, line);
            else if (key.StartsWith("log4j.logger.", StringComparison.Ordinal))
                ApplyLevel(key["log4j.logger.".Length..], level, path, line);
            else if (key.StartsWith("log4j.category.", StringComparison.Ordinal))
                ApplyLevel(key["log4j.category.".Length..], level, path, line);
            else if (
                key.StartsWith("logger.", StringComparison.Ordinal)
                && key.EndsWith(".level", StringComparison.Ordinal)
                && entries.Where(entry => entry.Key == key[..^"level".Length] + "name").Select(entry => entry.Value).LastOrDefault() is { } name
            )
                ApplyLevel(name, level, path, line);
        }
    }

    private static bool IsRootKey(string key) => key is "log4j.rootLogger" or "log4j.rootCategory" or "rootLogger" or "rootLogger.level";

    private static bool ChangesOutput(string key, string value) =>
        key.Contains("appender.", StringComparison.Ordinal)
        && key[(key.LastIndexOf('.') + 1)..] switch
        {
            "File" or "fileName" => value is not ("${kafka.logs.dir}/server.log" or "${kafka.logs.dir}/connect.log"),
            "ConversionPattern" or "pattern" => value != "[%d] %p %m (%c)%n",
            _ => false,
        };

    // Read levels only from Root and Logger entries. A level under an appender is an appender filter.
    private void ReadYaml(string path)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(TextInput.ReadFile(path)));
        foreach (var (key, value) in yaml.SelectMany(document => document.AllNodes).OfType<YamlMappingNode>().SelectMany(map => map.Children))
        {
            foreach (var logger in (value is YamlSequenceNode list ? list.Children : [value]).OfType<YamlMappingNode>())
            {
                var name =
                    Is(key, "Root") || Is(key, "AsyncRoot") ? ILoggerLevels.Root
                    : Is(key, "Logger") || Is(key, "AsyncLogger") ? Find(logger, "name")?.Value
                    : null;
                if (name is not null && Find(logger, "level") is { Value: { } level } node)
                    ApplyLevel(name, level, path, (int)node.Start.Line);
            }
        }

        static bool Is(YamlNode key, string known) => known.Equals((key as YamlScalarNode)?.Value, StringComparison.OrdinalIgnoreCase);

        static YamlScalarNode? Find(YamlMappingNode map, string key) => map.Children.FirstOrDefault(pair => Is(pair.Key, key)).Value as YamlScalarNode;
    }

    private void ApplyLevel(string name, string level, string path, int line)
    {
        level = level.Trim();
        // log4j ignores an empty level.
        if (level.Length > 0 && !TrySet(name.Trim(), level))
            _problems.Add(
                $"{path}, line {line}: invalid log level {level}; {name} stays at {NameOf(Of(name))}. Valid levels: "
                    + $"TRACE, DEBUG, INFO, WARN, ERROR, FATAL and OFF"
            );
    }

    private static LogLevel? Parse(string level) =>
        level.ToUpperInvariant() switch
        {
            "ALL" or "TRACE" => LogLevel.Trace,
            "DEBUG" => LogLevel.Debug,
            "INFO" => LogLevel.Information,
            "WARN" or "WARNING" => LogLevel.Warning,
            "ERROR" => LogLevel.Error,
            "FATAL" => LogLevel.Critical,
            "OFF" => LogLevel.None,
            _ => null,
        };

    private static IEnumerable<string> ResolveAliases(string name) => KafkaLoggers.Find(name) is { } here ? [name, here] : [name];
}
