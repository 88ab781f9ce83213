using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Memory;
using Barnabas.Configuration;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Worker;

/// <summary>
/// Creates connectors and tasks with their contexts and clients; this is thread-safe. The methods that start and stop them by name are for programs that
/// use a worker without a herder, and must be called one at a time.
/// </summary>
internal sealed class ConnectWorker : IAsyncDisposable
{
    private readonly WorkerConfig _config;
    private readonly PluginCatalog _plugins;
    private readonly ClientEnvironment _environment;
    private readonly ConnectorClientSettings _clientSettings;
    private readonly ILogger _logger;
    private readonly Dictionary<string, WorkerConnector> _connectors = [];
    private readonly Dictionary<ConnectorTaskId, WorkerTask> _tasks = [];
    private readonly SourceTaskFactory _sources;
    private readonly SinkTaskFactory _sinks;

    /// <summary>Creates a worker.</summary>
    /// <exception cref="ConfigException">The configuration names an unknown client override policy.</exception>
    public ConnectWorker(WorkerConfig config, PluginCatalog plugins, IOffsetStore offsets, ClientEnvironment environment)
    {
        _config = config;
        _plugins = plugins;
        _environment = environment;
        Overrides = ClientOverridePolicy.Of(config.Values);
        _clientSettings = new ConnectorClientSettings(config, Overrides);
        _sources = new SourceTaskFactory(config, plugins, offsets, _clientSettings, environment);
        _sinks = new SinkTaskFactory(config, plugins);
        _logger = environment.LoggerFactory.CreateLogger("Barnabas.Connect");
    }

    /// <summary>The client settings that connectors may override.</summary>
    public ClientOverridePolicy Overrides { get; }

    /// <summary>The connectors started with <see cref="StartConnectorAsync"/>.</summary>
    public IReadOnlyCollection<string> Connectors => _connectors.Keys;

    /// <summary>The tasks started with <see cref="StartTask"/>.</summary>
    public IReadOnlyCollection<ConnectorTaskId> Tasks => _tasks.Keys;

    /// <summary>The replication flow that labels the metrics of a dedicated MirrorMaker worker, or null.</summary>
    internal string? Flow { get; init; }

    /// <summary>Masks the worker's passwords.</summary>
    internal SecretMask Mask => _config.PasswordMask;

    /// <summary>How long a connector or task may take to stop before it is abandoned.</summary>
    internal TimeSpan ShutdownTimeout => _config.Values.GetMilliseconds("task.shutdown.graceful.timeout.ms");

    /// <summary>Starts a connector on the calling thread.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="configs">Its resolved configuration.</param>
    /// <param name="reconfigure">Called on any thread when it requests new task configurations.</param>
    /// <param name="fail">Called on any thread if it fails later.</param>
    /// <param name="waits">Called on any thread when <see cref="WaitingOf"/> changes.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="ConnectException">The connector failed to start.</exception>
    public async Task StartConnectorAsync(
        string name,
        IReadOnlyDictionary<string, string> configs,
        Action reconfigure,
        Action<Exception> fail,
        Action waits,
        CancellationToken cancellationToken
    )
    {
        var connector = _connectors[name] = CreateConnector(name, ConnectorSecrets.Unresolved(configs, null), reconfigure, fail, waits);
        await connector.StartAsync(cancellationToken);
    }

    /// <summary>Returns why a connector is blocked, or null if it is not blocked.</summary>
    public Waiting? WaitingOf(string name) => _connectors.GetValueOrDefault(name)?.Waiting;

    /// <summary>Stops a connector if it is running.</summary>
    public async Task StopConnectorAsync(string name)
    {
        if (!_connectors.Remove(name, out var connector))
            return;
        using (connector)
            await connector.StopAsync();
    }

    /// <summary>Generates the configurations of a running connector's tasks.</summary>
    /// <exception cref="ConnectException">The connector has generated more tasks than <c>tasks.max</c>.</exception>
    public IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(string name, IReadOnlyDictionary<string, string> configs) =>
        _connectors[name].GenerateTasks(configs);

    /// <summary>Starts a task.</summary>
    /// <exception cref="ConfigException">The connector's configuration is invalid.</exception>
    public void StartTask(
        ConnectorTaskId id,
        IReadOnlyDictionary<string, string> connector,
        IReadOnlyDictionary<string, string> configs,
        TargetState target,
        ITaskListener listener,
        TaskPreflight? preflight
    )
    {
        var secrets = ConnectorSecrets.Unresolved(connector, null);
        (_tasks[id] = CreateTask(id, secrets, configs, secrets.Mask.With(Mask), listener, preflight)).Start(target);
    }

    /// <summary>Stops the given tasks concurrently, ignoring any that are not running.</summary>
    public async Task StopTasksAsync(IReadOnlyCollection<ConnectorTaskId> ids)
    {
        var stopping = new List<Task>();
        foreach (var id in ids)
            if (_tasks.Remove(id, out var task))
                stopping.Add(task.StopAsync(ShutdownTimeout));
        await Task.WhenAll(stopping).Joined();
    }

    /// <summary>Pauses or resumes a connector's tasks.</summary>
    public void SetTarget(string connector, TargetState target)
    {
        foreach (var (id, task) in _tasks)
            if (id.Connector == connector)
                task.SetTarget(target);
    }

    /// <summary>The consumer group of a sink connector.</summary>
    /// <exception cref="ConnectException">The policy does not allow the connector's consumer overrides.</exception>
    public string GroupOf(string connector, IReadOnlyDictionary<string, string> configs) => ClientsOf(configs).GroupId(connector);

    /// <summary>Fences the producers of a connector's tasks and aborts their transactions (KIP-618).</summary>
    /// <exception cref="ConnectException">The cluster rejected the request.</exception>
    public Task FenceAsync(string name, IReadOnlyDictionary<string, string> connector, int tasks, CancellationToken cancellationToken) =>
        _sources.FenceAsync(name, connector, tasks, cancellationToken);

    /// <summary>The offset store of a source connector: its own topic if it has one, and otherwise the worker's.</summary>
    public ValueTask<IOffsetStore> OffsetsForAsync(IReadOnlyDictionary<string, string> connector, CancellationToken cancellationToken) =>
        _sources.OffsetsForAsync(connector, cancellationToken);

    /// <summary>Creates an admin client with a connector's settings. The caller disposes it.</summary>
    public AdminClient AdminFor(string name, IReadOnlyDictionary<string, string> connector) =>
        ClientsOf(connector).CreateAdmin(ConnectorClients.AdminClientId(name));

    /// <summary>Closes the readers of connector-specific offsets topics.</summary>
    public ValueTask DisposeAsync() => _sources.DisposeAsync();

    /// <summary>Creates an admin client for a sink connector's consumer group. The caller disposes it.</summary>
    internal AdminClient GroupAdminFor(string name, IReadOnlyDictionary<string, string> connector) =>
        ClientsOf(connector).CreateGroupAdmin(ConnectorClients.AdminClientId(name));

    /// <summary>Returns a connector's offset store, which keeps the values of config provider variables out of the stored offsets.</summary>
    internal ValueTask<ProtectedOffsetStore> OffsetsForAsync(string name, ConnectorSecrets secrets, CancellationToken cancellationToken) =>
        _sources.OffsetsForAsync(name, secrets, cancellationToken);

    /// <summary>Returns warnings about the keys of a connector's configuration that have no effect. Runs plugin code.</summary>
    internal List<string> FindUnusedKeys(IReadOnlyDictionary<string, string> configs) => UnusedKeys.Describe(configs, Plugin(configs), _plugins);

    /// <summary>Creates an unstarted connector whose secrets are masked in its log messages and its status.</summary>
    internal WorkerConnector CreateConnector(string name, ConnectorSecrets secrets, Action reconfigure, Action<Exception> fail, Action waitChanged)
    {
        var plugin = Plugin(secrets.Resolved);
        var mask = secrets.Mask.With(Mask);
        var services = PluginServices.Create(MaskingLoggerFactory.Wrap(_environment, mask), name, task: null, Flow);
        var logger = services.Clients.LoggerFactory.CreateLogger(plugin.ClassName);
        var waits = new WaitReport($"Connector {name}", _environment.Time, logger, waitChanged);
        var context = new ConnectorContext
        {
            Name = name,
            RequestTaskReconfiguration = reconfigure,
            Fail = fail,
            Time = _environment.Time,
            Logger = logger,
            WaitsFor = reason => waits.SetPluginReason(reason is null ? null : mask.Apply(reason)),
            Warns = warning => waits.Warn(warning is null ? null : mask.Apply(warning)),
            ClientEnvironment = services.Clients,
            Metrics = services.Metrics,
        };
        return new WorkerConnector(plugin, context, services, secrets.Resolved, waits, mask, _logger);
    }

    /// <summary>Creates an unstarted task whose secrets are masked in its log messages, its status and its dead letters. Runs plugin code.</summary>
    internal WorkerTask CreateTask(
        ConnectorTaskId id,
        ConnectorSecrets secrets,
        IReadOnlyDictionary<string, string> configs,
        SecretMask mask,
        ITaskListener listener,
        TaskPreflight? preflight
    )
    {
        var memory = _environment.Memory.Join(_environment.Time);
        try
        {
            return CreateTask(id, secrets, configs, mask, listener, preflight, memory);
        }
        catch
        {
            memory.Dispose();
            throw;
        }
    }

    private WorkerTask CreateTask(
        ConnectorTaskId id,
        ConnectorSecrets secrets,
        IReadOnlyDictionary<string, string> configs,
        SecretMask mask,
        ITaskListener listener,
        TaskPreflight? preflight,
        MemoryShare memory
    )
    {
        var plugin = Plugin(secrets.Resolved);
        var clients = new ConnectorClients(secrets.Resolved, _clientSettings, MaskingLoggerFactory.Wrap(_environment, mask)) { Memory = memory };
        var logger = clients.Environment.LoggerFactory.CreateLogger(plugin.ClassName);
        listener = new MaskingTaskListener(listener, mask);
        var inner = plugin.Create().NewTask();
        WorkerTask task = inner switch
        {
            SourceTask source => _sources.Create(id, source, secrets, configs, clients, mask, preflight, listener, logger),
            SinkTask sink => _sinks.Create(id, sink, secrets.Resolved, configs, clients, mask, listener, logger),
            _ => throw new ConnectException($"Tasks must be a subclass of either SourceTask or SinkTask; {plugin.ClassName} created a {inner.GetType()}"),
        };
        task.Records.Mask = mask;
        task.VerifyAccess = clients.VerifyAccessAsync;
        task.Services = PluginServices.Create(clients.Environment, id.Connector, id.Task, Flow) with { Memory = memory };
        return task;
    }

    private ConnectorClients ClientsOf(IReadOnlyDictionary<string, string> connector) => ConnectorClients.ForRequest(connector, _clientSettings, _environment);

    private ConnectorPlugin Plugin(IReadOnlyDictionary<string, string> configs)
    {
        var name = configs.GetValueOrDefault("connector.class")
            ?? throw new ConfigException("Missing required configuration \"connector.class\" which has no default value.");
        return _plugins.FindConnector(name)
            ?? throw new ConnectException(
                $"Failed to find any class that implements Connector and which name matches {name}, available connectors are: "
                    + string.Join(", ", _plugins.Connectors.Select(plugin => plugin.ClassName))
                    + $". {Hints.JavaConnector}"
            );
    }
}
