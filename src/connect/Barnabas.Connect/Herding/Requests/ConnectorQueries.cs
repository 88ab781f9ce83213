using Barnabas.Configuration;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;

namespace Barnabas.Connect.Herding.Requests;

/// <summary>Reads configurations and statuses from the stores' local copies, with secrets masked. Thread-safe.</summary>
internal sealed class ConnectorQueries(
    PluginCatalog plugins,
    IConfigStore configs,
    IStatusStore statuses,
    LocalCounts counts,
    LossLedger losses,
    SecretResolver secrets,
    ClientOverridePolicy overrides,
    HerderOptions options
)
{
    public IReadOnlyList<string> Names => [.. configs.State.Connectors.Keys.Order(StringComparer.Ordinal)];

    public ConnectorPlugin? PluginOf(IReadOnlyDictionary<string, string> values) => plugins.ConnectorOf(values);

    public bool IsKnown(string name) => configs.State.Connectors.ContainsKey(name) && statuses.Get(name) is not null;

    public ConnectorInfo InfoOf(string name) => InfoOf(name, configs.State.Find(name).Configs);

    /// <summary>
    /// Builds the response to a request that wrote <paramref name="values"/>. The response shows those values even if a later request has already replaced
    /// them.
    /// </summary>
    public ConnectorInfo InfoOf(string name, IReadOnlyDictionary<string, string> values) =>
        new(name, values, configs.State.Connectors.GetValueOrDefault(name)?.Tasks.Count ?? 0, plugins.ConnectorOf(values)?.IsSource);

    public (ConnectorInfo Info, ConnectorStatus Status)? Describe(string name)
    {
        if (!configs.State.Connectors.TryGetValue(name, out var config) || statuses.Get(name) is not { } status)
            return null;
        var info = InfoOf(name, config.Configs);
        var tasks = statuses.TasksOf(name).ToDictionary(task => task.Key, task => Display(config, new(name, task.Key), task.Value));
        return (info, new ConnectorStatus(name, secrets.Display(config.Configs, status) with { Lost = losses.Of(name) }, tasks, info.IsSource));
    }

    public ConnectorStatus StatusOf(string name) =>
        Describe(name)?.Status
        ?? throw (
            configs.State.Connectors.ContainsKey(name) ? new RestException(404, $"No status found for connector {name}") : RestException.NoConnector(name)
        );

    public Status StatusOf(ConnectorTaskId task) =>
        statuses.Get(task) is { } status && configs.State.Connectors.TryGetValue(task.Connector, out var config)
            ? Display(config, task, status)
            : throw new RestException(404, $"No status found for task {task}");

    public IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(string name)
    {
        var config = configs.State.Find(name);
        return [.. config.Tasks.Select(secrets.ResolveIfPossible(config.Applied ?? config.Configs).Display)];
    }

    /// <summary>Validates a connector configuration. Runs plugin code on the calling thread.</summary>
    public ValidationResult Validate(IReadOnlyDictionary<string, string> values)
    {
        var result = secrets.Validate(values, overrides, options.IsExactlyOnce);
        if (result.ErrorCount > 0 || PluginOf(values) is not { } plugin || ResourceOf(plugin, values) is not { } resource)
            return result;
        var owners = configs
            .State.Connectors.Where(other => PluginOf(other.Value.Configs) == plugin && ResourceOf(plugin, other.Value.Configs) == resource)
            .Select(other => other.Key)
            .ToList();
        if (owners.Count == 0 || owners.Contains(values.GetValueOrDefault("name") ?? ""))
            return result;
        var problem = $"The {resource.Name} belongs to the connector {owners[0]}. Give this connector its own {resource.Key}, or delete the other one.";
        return result.WithError(resource.Key, secrets.MaskOf(secrets.ResolveIfPossible(values)).Apply(problem));
    }

    private Status Display(ConnectorConfig config, ConnectorTaskId task, Status status) =>
        secrets.Display(config.Configs, counts.Refresh(task, status)) with
        {
            Lost = losses.Of(task, config.Tasks.Count),
        };

    private ExclusiveResource? ResourceOf(ConnectorPlugin plugin, IReadOnlyDictionary<string, string> values)
    {
        try
        {
            return plugin.Create().ResourceOf(secrets.ResolveIfPossible(values).Resolved);
        }
        catch (ConfigException)
        {
            // A stored configuration that is invalid on this worker fails its own connector.
            return null;
        }
    }
}

/// <summary>The topics that connectors have used (KIP-558). Thread-safe.</summary>
internal sealed class ActiveTopics(IConfigStore configs, IStatusStore statuses, HerderOptions options)
{
    public void Record(ConnectorTaskId task, string topic)
    {
        // The last batch of a deleted connector's task must not leave a topic to a later connector of the same name.
        if (options.TracksTopics && configs.State.Connectors.ContainsKey(task.Connector))
            statuses.PutTopic(task.Connector, topic, task.Task, options.Time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    public IReadOnlyCollection<string> Of(string name)
    {
        if (!options.TracksTopics)
            throw new RestException(403, "Topic tracking is disabled.");
        _ = configs.State.Find(name);
        return statuses.TopicsOf(name);
    }

    public void Reset(string name)
    {
        if (!options.TracksTopics)
            throw new RestException(403, "Topic tracking is disabled.");
        if (!options.AllowsTopicReset)
            throw new RestException(403, "Topic tracking reset is disabled.");
        _ = configs.State.Find(name);
        statuses.ResetTopics(name);
    }
}
