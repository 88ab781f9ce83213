using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Mqtt.Source;

/// <summary>Produces records from the messages of MQTT topics.</summary>
public sealed class MqttSourceConnector : SourceConnector
{
    internal const string FiltersKey = "mqtt.topics";
    internal const string TopicKey = "kafka.topic";
    internal const string CleanKey = "mqtt.clean.session.enabled";

    // Only in task configurations. FiltersKey holds the task's share. Persistent sessions are assigned from all filters instead.
    internal const string AllFiltersKey = "mqtt.task.all.topics";
    internal const string TaskCountKey = "mqtt.task.count";

    internal static readonly ConfigDef Definition = new ConfigDef()
        .DefineTable(typeof(MqttSourceConnector).Assembly, "source.txt")
        .WithValidator(FiltersKey, new FilterValidator())
        .Embed(MqttOptions.Define());

    private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();
    private IReadOnlyList<string> _filters = [];

    /// <inheritdoc/>
    public override string Version => MqttPlugins.Version;

    /// <inheritdoc/>
    public override ConfigDef Config => Definition;

    /// <inheritdoc/>
    public override ConnectTask NewTask() => new MqttSourceTask();

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> ValidateTogether(IReadOnlyDictionary<string, string> configs)
    {
        var errors = new Dictionary<string, string>();
        try
        {
            if (Definition.Validate(configs).All(value => value.Errors.Count == 0))
                _ = new PayloadReader(Definition.Parse(configs), ValueFormat.Other);
        }
        catch (ConfigException error)
        {
            errors[TopicPattern.Key] = error.Message;
        }

        return errors;
    }

    /// <inheritdoc/>
    public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _configs = configs;
        _filters = Definition.Parse(configs).GetList(FiltersKey);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks)
    {
        var count = Math.Min(maxTasks, _filters.Count);
        return
        [
            .. Enumerable
                .Range(0, count)
                .Select(task => new Dictionary<string, string>(_configs)
                {
                    [FiltersKey] = string.Join(',', _filters.Where((_, index) => index % count == task)),
                    [AllFiltersKey] = string.Join(',', _filters),
                    [TaskCountKey] = count.ToString(CultureInfo.InvariantCulture),
                }),
        ];
    }

    private sealed class FilterValidator : ConfigValidator
    {
        public override void EnsureValid(string name, object? value)
        {
            var filters = (IReadOnlyList<string>?)value ?? [];
            if (filters.Count == 0)
                throw new ConfigException(name, value, "must name at least one filter");
            foreach (var filter in filters)
                if (!IsValid(filter))
                    throw new ConfigException(name, value, $"{filter} is not an MQTT filter: + and # must each be a whole level, and # must be last");
        }

        public override string Describe() => "MQTT filters, such as plant/+/sensor/#";

        private static bool IsValid(string filter)
        {
            var levels = filter.Split('/');
            return filter.Length > 0
                && !filter.Contains('\0', StringComparison.Ordinal)
                && levels
                    .Index()
                    .All(level => level.Item == "+" || (level.Item == "#" && level.Index == levels.Length - 1) || level.Item.IndexOfAny(['+', '#']) < 0);
        }
    }
}
