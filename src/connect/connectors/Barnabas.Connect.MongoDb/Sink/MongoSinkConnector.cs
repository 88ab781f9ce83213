using Barnabas.Connect.Config;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>Writes records to MongoDB collections.</summary>
internal sealed class MongoSinkConnector : SinkConnector
{
    private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();

    public override string Version => MongoDbPlugins.Version;

    public override ConfigDef Config => SinkKeys.All;

    public override bool UsesUndefinedKey(string key) =>
        key.StartsWith("topic.override.", StringComparison.Ordinal) && !key.EndsWith(SinkConfig.RemovedKey, StringComparison.Ordinal);

    public override SinkTargets TargetsOf(IReadOnlyDictionary<string, string> configs)
    {
        var config = new SinkConfig(configs, TimeProvider.System);
        return new(
            topic => config.ForTopic(topic).FindTarget(topic)?.ToString(),
            async (_, cancellationToken) =>
            {
                using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
                try
                {
                    return await DeploymentIdentity.ReadAsync(connection, cancellationToken);
                }
                catch (Exception error) when (error is MongoException || MongoErrors.IsOutage(error))
                {
                    throw connection.Outage("write to", error);
                }
            }
        );
    }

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
