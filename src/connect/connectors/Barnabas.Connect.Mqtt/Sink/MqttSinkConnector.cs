using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mqtt.Sink;

/// <summary>Publishes records as MQTT messages.</summary>
public sealed class MqttSinkConnector : SinkConnector
{
    internal const string TopicKey = "mqtt.topic";
    internal const string RetainedKey = "mqtt.retained.enabled";
    internal const string CleanKey = "mqtt.clean.session.enabled";
    internal const string TimeoutKey = "mqtt.publish.timeout.ms";

    internal static readonly ConfigDef Definition = new ConfigDef().DefineTable(typeof(MqttSinkConnector).Assembly, "sink.txt").Embed(MqttOptions.Define());

    private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();

    /// <inheritdoc/>
    public override string Version => MqttPlugins.Version;

    /// <inheritdoc/>
    public override ConfigDef Config => Definition;

    /// <summary>Returns true: this sink stores no offsets outside its consumer group.</summary>
    public override bool AlterOffsets(IReadOnlyDictionary<string, string> configs, IReadOnlyDictionary<TopicPartition, long?> offsets) => true;

    /// <inheritdoc/>
    public override ConnectTask NewTask() => new MqttSinkTask();

    /// <inheritdoc/>
    public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _configs = configs;
        _ = Definition.Parse(configs);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => [.. Enumerable.Repeat(_configs, maxTasks)];
}
