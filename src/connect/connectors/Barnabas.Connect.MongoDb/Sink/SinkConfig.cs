using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.PlainJson;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>The sink's configuration, with the overrides of each topic applied. Not thread-safe.</summary>
internal sealed class SinkConfig
{
    /// <summary>A key that stored connectors can still set for a topic. It has no effect.</summary>
    public const string RemovedKey = "truncate.enabled";

    private const string OverridePrefix = "topic.override.";

    private readonly Dictionary<string, TopicConfig> _overridden = [];
    private readonly Lazy<TopicConfig> _default;

    /// <exception cref="ConfigException">A value is invalid or not supported.</exception>
    public SinkConfig(IReadOnlyDictionary<string, string> configs, TimeProvider time)
        : this(configs, time, NullLogger.Instance) { }

    /// <summary>Creates the configuration of a task, which logs rounded times.</summary>
    public SinkConfig(IReadOnlyDictionary<string, string> configs, TimeProvider time, ILogger logger)
    {
        var roundings = new RoundingWarnings(logger);
        var values = SinkKeys.All.Parse(configs);
        Connection = new ConnectionConfig(values, SinkKeys.DefaultUri);
        if (values.GetBoolean("csfle.enabled"))
            throw new ConfigException("csfle.enabled", true, "Client-side field level encryption is not supported");

        var overrides = configs.Keys.Where(name => name.StartsWith(OverridePrefix, StringComparison.Ordinal));
        foreach (var topic in overrides.GroupBy(name => TopicOf(name, configs[name])))
        {
            var prefix = $"{OverridePrefix}{topic.Key}.";
            var merged = new Dictionary<string, string>(configs);
            foreach (var name in topic)
                merged[name[prefix.Length..]] = configs[name];
            try
            {
                _overridden[topic.Key] = new TopicConfig(SinkKeys.PerTopic.Parse(merged), time, roundings);
            }
            catch (ConfigException error) when (configs.TryGetValue(prefix + error.Key, out var value))
            {
                throw new ConfigException(prefix + error.Key, value, error.Message);
            }
        }

        // The defaults may be incomplete if every topic has overrides.
        _default = new(() => new TopicConfig(values, time, roundings));
        var topics = ConfigValue.SplitList(configs.GetValueOrDefault("topics", ""));
        var usesDefault = topics.Count == 0 || !topics.All(_overridden.ContainsKey);
        List<TopicConfig> used = [.. _overridden.Values.Concat(usesDefault ? [_default.Value] : [])];
        Warnings = [.. used.SelectMany(topic => topic.Warnings).Distinct()];
        if (Connection.Url.W is WriteConcern.WCount { Value: <= 1 })
            Warnings = [.. Warnings, "With w=0 or w=1, an election can roll back records whose offsets are committed. Set w=majority in connection.uri."];
    }

    public ConnectionConfig Connection { get; }

    public IReadOnlyList<string> Warnings { get; }

    public TopicConfig ForTopic(string topic) => _overridden.TryGetValue(topic, out var config) ? config : _default.Value;

    // Topics and keys both contain dots, so the topic ends where the longest known key begins.
    private static string TopicOf(string name, string value)
    {
        var rest = name[OverridePrefix.Length..];
        var key = SinkKeys
            .PerTopic.Keys.Select(key => key.Name)
            .Concat(["errors.tolerance", "errors.log.enable", "max.num.retries", "retries.defer.timeout", RemovedKey])
            .Where(key => rest.EndsWith("." + key, StringComparison.Ordinal))
            .MaxBy(key => key.Length);
        return key is null
            ? throw new ConfigException(name, value.Length == 0 ? value : ConfigValue.Hidden, "This key cannot be overridden for a topic")
            : rest[..^(key.Length + 1)];
    }
}
