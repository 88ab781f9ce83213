using Barnabas.Configuration;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Mirror;

/// <summary>The lifecycle and validation that the three connectors share.</summary>
internal abstract class MirrorConnector : SourceConnector
{
    public sealed override string Version => MirrorPlugins.Version;

    /// <summary>Null unless the connector has started and its flow is enabled.</summary>
    protected FlowSession? Session { get; private set; }

    /// <summary>The fields of a source partition. All are strings, except <c>partition</c>.</summary>
    protected abstract IReadOnlyList<string> PartitionFields { get; }

    public sealed override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        var config = new FlowConfig(Config, configs);
        if (!IsEnabled(config))
            return Task.CompletedTask;
        Session = new FlowSession(config, context.ClientEnvironment, context.Warns, context.Logger);
        return StartAsync(Session, context, cancellationToken);
    }

    // The three connectors of a flow usually share their settings.
    public sealed override bool UsesUndefinedKey(string key) =>
        key.Split('.')[0] is "source" or "target" or "producer" or "consumer" or "admin" or "barnabas"
        || key.EndsWith(".blacklist", StringComparison.Ordinal)
        || (MirrorKeys.Source.Find(key) ?? MirrorKeys.Checkpoint.Find(key) ?? MirrorKeys.Heartbeat.Find(key)) is not null;

    public sealed override Task StopAsync() => Session?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    public override IReadOnlyDictionary<string, string> ValidateTogether(IReadOnlyDictionary<string, string> configs)
    {
        var errors = new Dictionary<string, string>();
        if (Config.Validate(configs).Any(value => value.Errors.Count > 0))
            return errors;
        var config = new FlowConfig(Config, configs);
        foreach (var cluster in IsEnabled(config) ? ClustersOf(config) : [])
        {
            try
            {
                _ = (cluster.Admin(config.AdminTimeout), cluster.Consumer(), cluster.Producer());
            }
            catch (ConfigException error)
            {
                errors[cluster.ServersKey] = error.Message;
            }
        }

        return errors;
    }

    public sealed override bool AlterOffsets(
        IReadOnlyDictionary<string, string> configs,
        IReadOnlyList<KeyValuePair<IReadOnlyDictionary<string, object?>, IReadOnlyDictionary<string, object?>?>> offsets
    )
    {
        // Any offset may be removed, so that an invalid one can be cleaned up.
        foreach (var (partition, offset) in offsets.Where(pair => pair.Value is not null))
        {
            foreach (var field in PartitionFields)
            {
                var value = partition?.GetValueOrDefault(field);
                if (field == "partition" ? value is not (int and >= 0 or long and >= 0) : value is not string)
                    throw new ConnectException(
                        $"The source partition needs the key '{field}' with {(field == "partition" ? "a non-negative integer" : "a string")}."
                    );
            }

            if (offset!.GetValueOrDefault("offset") is not (int and >= -1 or long and >= -1))
                throw new ConnectException("The source offset needs the key 'offset' with an integer of at least -1.");
        }

        return true;
    }

    protected virtual bool IsEnabled(FlowConfig config) => config.IsEnabled;

    protected virtual IReadOnlyList<ClusterSettings> ClustersOf(FlowConfig config) => [config.Source, config.Target];

    protected abstract Task StartAsync(FlowSession session, ConnectorContext context, CancellationToken cancellationToken);

    /// <summary>Deals work to at most <paramref name="maxTasks"/> tasks in turn.</summary>
    protected static IEnumerable<(int Index, List<T> Work)> Distribute<T>(IReadOnlyList<T> work, int maxTasks) =>
        work.Index().GroupBy(item => item.Index % maxTasks, item => item.Item).Select(task => (task.Key, task.ToList()));
}
