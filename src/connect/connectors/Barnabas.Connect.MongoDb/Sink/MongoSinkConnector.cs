using Barnabas.Connect.Config;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>Writes records to MongoDB collections.</summary>
internal sealed class MongoSinkConnector : SinkConnector
{
    private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();

    public override string Version => MongoDbPlugins.Version;

    public override ConfigDef Config => SinkKeys.All;

    public override bool UsesUndefinedKey(string key) => key.StartsWith("topic.override.", StringComparison.Ordinal);

    public override ConnectTask NewTask() => new MongoSinkTask();

    public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        foreach (var warning in new SinkConfig(configs, context.Time).Warnings)
            MongoLogMessages.ConfigWarning(context.Logger, warning);
        _configs = configs;
        return Task.CompletedTask;
    }

    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => [.. Enumerable.Repeat(_configs, maxTasks)];

    public override IReadOnlyDictionary<string, string> ValidateTogether(IReadOnlyDictionary<string, string> configs) =>
        MongoConfig.Validate(Config, configs, () => _ = new SinkConfig(configs, TimeProvider.System));

    /// <summary>Returns true: this sink stores no offsets outside its consumer group.</summary>
    public override bool AlterOffsets(IReadOnlyDictionary<string, string> configs, IReadOnlyDictionary<TopicPartition, long?> offsets) => true;
}
