using Barnabas.Connect.Distributed;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Herding.Requests;
using Barnabas.Connect.Herding.Running;
using Barnabas.Connect.Herding.State;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;
using OffsetEntry = System.Collections.Generic.KeyValuePair<
    System.Collections.Generic.IReadOnlyDictionary<string, object?>,
    System.Collections.Generic.IReadOnlyDictionary<string, object?>?
>;

namespace Barnabas.Connect.Herding;

/// <summary>
/// Manages the connectors and tasks of one worker. This class only composes the parts and exposes their operations: a state machine decides what runs
/// (<c>State</c>), a loop executes its decisions (<c>Running</c>), and requests read and write the stores (<c>Requests</c>). Asynchronous requests throw
/// <see cref="TimeoutException"/> after 90 seconds. Thread-safe.
/// </summary>
internal sealed class Herder : ITaskListener, IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly IConfigStore _configs;
    private readonly IStatusStore _statuses;
    private readonly IOffsetStore _offsets;
    private readonly ConnectWorker _worker;
    private readonly IWorkerGroup _group;
    private readonly WorkerClient? _others;
    private readonly HerderOptions _options;
    private readonly HerderLoop _loop;
    private readonly ActionExecutor _executor;
    private readonly LeaderDuties _duties;
    private readonly RebalanceListener _rebalances;
    private readonly RequestScope _requests;
    private readonly ConfigWriter _writer;
    private readonly LeaderClient _leader;
    private readonly ZombieFencing _fencing;
    private readonly ConnectorQueries _queries;
    private readonly ActiveTopics _topics;
    private readonly LossLedger _losses;
    private readonly ConnectorRequests _connectors;
    private readonly OffsetRequests _offsetRequests;
    private readonly DeclaredConnectors? _declared;
    private Task _declaring = Task.CompletedTask;
    private Task _leading = Task.CompletedTask;
    private int _isDisposed;

    /// <summary>Creates the herder, which owns the stores, the worker, the group and the client. Nothing runs before <see cref="StartAsync"/>.</summary>
    internal Herder(
        PluginCatalog plugins,
        IConfigStore configs,
        IStatusStore status,
        IOffsetStore offsets,
        ConnectWorker worker,
        IWorkerGroup group,
        WorkerClient? others,
        HerderOptions options,
        ILogger logger
    )
    {
        (Plugins, _configs, _statuses, _offsets, _worker, _group, _others, _options) = (plugins, configs, status, offsets, worker, group, others, options);
        var time = options.Time;
        var secrets = new SecretResolver(plugins, options.Variables, worker.Mask, logger) { LocalSettings = options.Dedicated?.LocalSettings };
        var machine = new HerderStateMachine(options.WorkerId, values => plugins.ConnectorOf(values)?.Version);
        _loop = new HerderLoop(machine, configs, status, group, time, logger);
        _requests = new RequestScope(time, _stopping.Token);
        _writer = new ConfigWriter(configs, group, logger);
        _leader = new LeaderClient(configs, group, _writer, others, options, _loop, _requests);
        _fencing = new ZombieFencing(plugins, configs, group, worker, secrets, _writer, _leader, _requests, options.IsExactlyOnce, logger);
        var counts = Counts = new LocalCounts(time);
        _losses = new LossLedger(configs, status, options.WorkerId, time, logger);
        _queries = new ConnectorQueries(plugins, configs, status, counts, _losses, secrets, worker.Overrides, options);
        _topics = new ActiveTopics(configs, status, options);
        _connectors = new ConnectorRequests(configs, group, _queries, _losses, _writer, _loop, _requests, time);
        _offsetRequests = new OffsetRequests(plugins, configs, worker, secrets, _writer, _loop, _requests, options.IsExactlyOnce);
        _duties = new LeaderDuties(configs, group, _writer, _leader, _requests, time, logger);
        if (options.Dedicated is { IsSingleProcess: false } dedicated)
            _declared = new DeclaredConnectors(dedicated.Connectors, _loop, configs, _writer, _requests, time, logger);
        _rebalances = new RebalanceListener(_loop, _duties, configs, status, time, logger, _stopping.Token);
        var connectors = new ConnectorRunner(_loop, worker, secrets, _leader, time, logger);
        var captures = new CapturingConnectors(plugins, configs, secrets);
        var peers = new ConnectorPeers(plugins, configs, status, secrets, captures, time);
        var tasks = new TaskRunner(_loop, worker, secrets, _fencing, _topics.Record, counts, _losses, captures, peers, time, logger);
        _executor = new ActionExecutor(connectors, tasks, status, group, options.WorkerId, logger);
        Task<string>?[] truncations =
        [
            (configs as KafkaConfigStore)?.Truncated,
            (status as KafkaStatusStore)?.Truncated,
            (offsets as KafkaOffsetStore)?.Truncated,
        ];
        Truncated = FirstAsync([.. truncations.OfType<Task<string>>()]);
    }

    /// <summary>The installed plugins.</summary>
    public PluginCatalog Plugins { get; }

    /// <summary>The names of all connectors, sorted.</summary>
    public IReadOnlyList<string> Names => _queries.Names;

    /// <summary>The levels of this worker's loggers.</summary>
    public LoggerLevels Loggers => _options.Loggers;

    /// <summary>The ID that this worker writes into statuses.</summary>
    internal string WorkerId => _options.WorkerId;

    /// <summary>The counts of this worker's tasks.</summary>
    internal LocalCounts Counts { get; }

    /// <summary>Why this worker cannot use its group or its internal topics, or null.</summary>
    internal string? Problem => _group.Problem ?? (_offsets as KafkaOffsetStore)?.Problem ?? (_statuses as KafkaStatusStore)?.Problem;

    /// <summary>Completes with the name of an internal topic that has lost records. The owner must then replace this herder, whose state is invalid.</summary>
    internal Task<string> Truncated { get; }

    /// <summary>Reads the stores and joins the group. Connectors and tasks start in the background.</summary>
    /// <exception cref="ConnectException">A store cannot be read.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _offsets.StartAsync(cancellationToken);
        await _statuses.StartAsync(cancellationToken);
        _configs.Changed += _loop.OnViewChanged;
        _configs.RestartRequested += request => _loop.Post(machine => machine.Restart(request));
        _configs.LoggerLevelSet += (logger, level) => _options.Loggers.Set(logger, level);
        await _configs.StartAsync(cancellationToken);
        _loop.Start(_executor.Execute);
        _leading = _duties.RunAsync(_stopping.Token);
        _declaring = _declared?.RunAsync(_stopping.Token) ?? Task.CompletedTask;
        _group.Start(_rebalances);
    }

    /// <summary>Stops the connectors and tasks of this worker, leaves the group, and closes the stores.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        await _loop.StopAsync(_worker.ShutdownTimeout + TimeSpan.FromSeconds(10));
        await _stopping.CancelLaterAsync();
        await _leading;
        await _declaring;
        await _rebalances.FlushStatusesAsync();
        await _group.DisposeAsync();
        await _writer.DrainAsync();
        await _configs.StopAsync();
        await _statuses.StopAsync();
        await _worker.DisposeAsync();
        await _offsets.StopAsync();
        _others?.Dispose();
    }

    /// <summary>Returns a connector's configuration.</summary>
    /// <exception cref="RestException">The connector does not exist (404).</exception>
    public ConnectorInfo Info(string name) => _queries.InfoOf(name);

    /// <summary>Whether a connector exists and has a status.</summary>
    public bool IsKnown(string name) => _queries.IsKnown(name);

    /// <summary>Returns the status of a connector and its tasks.</summary>
    /// <exception cref="RestException">The connector does not exist or has no status yet (404).</exception>
    public ConnectorStatus StatusOf(string name) => _queries.StatusOf(name);

    /// <summary>Returns the status of a task.</summary>
    /// <exception cref="RestException">The task has no status (404).</exception>
    public Status StatusOf(ConnectorTaskId task) => _queries.StatusOf(task);

    /// <summary>Returns the configurations of a connector's tasks, with variables unresolved.</summary>
    /// <exception cref="RestException">The connector does not exist (404).</exception>
    public IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(string name) => _queries.TaskConfigs(name);

    /// <summary>Returns the topics that a connector has used.</summary>
    /// <exception cref="RestException">The connector does not exist (404), or topic tracking is disabled (403).</exception>
    public IReadOnlyCollection<string> Topics(string name) => _topics.Of(name);

    /// <summary>Clears the topics that a connector has used.</summary>
    /// <exception cref="RestException">The connector does not exist (404), or topic tracking or its reset is disabled (403).</exception>
    public void ResetTopics(string name) => _topics.Reset(name);

    /// <summary>Validates a configuration on the calling thread, which the plugin may block. The result shows variables, not their values.</summary>
    /// <exception cref="RestException">The connector class is unknown (400).</exception>
    public ValidationResult Validate(IReadOnlyDictionary<string, string> configs) => _queries.Validate(configs);

    /// <summary>Creates a connector, or replaces its configuration.</summary>
    /// <returns>The connector, and whether it is new.</returns>
    /// <exception cref="RestException">The configuration is invalid (400), or the connector exists and may not be replaced (409).</exception>
    public Task<(ConnectorInfo Info, bool IsNew)> PutAsync(
        string name,
        IReadOnlyDictionary<string, string> configs,
        TargetState? target,
        bool mayReplace,
        CancellationToken cancellationToken
    ) => _requests.RunAsync(token => _connectors.PutAsync(name, configs, target, mayReplace, token), cancellationToken);

    /// <summary>Deletes a connector.</summary>
    /// <exception cref="RestException">The connector does not exist (404).</exception>
    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        _requests.RunAsync(token => _connectors.DeleteAsync(name, token), cancellationToken);

    /// <summary>Pauses, resumes or stops a connector. Its tasks may reach the target state after this call has completed.</summary>
    /// <exception cref="RestException">The connector does not exist (404).</exception>
    public Task SetTargetAsync(string name, TargetState target, CancellationToken cancellationToken) =>
        _requests.RunAsync(token => _connectors.SetTargetAsync(name, target, token), cancellationToken);

    /// <summary>Restarts a connector that runs on this worker.</summary>
    /// <exception cref="RestException">The connector does not exist (404).</exception>
    public Task RestartConnectorAsync(string name, CancellationToken cancellationToken) =>
        _requests.RunAsync(token => _connectors.RestartConnectorAsync(name, token), cancellationToken);

    /// <summary>Restarts a task that runs on this worker.</summary>
    /// <exception cref="RestException">The task does not exist (404).</exception>
    public Task RestartTaskAsync(ConnectorTaskId task, CancellationToken cancellationToken) =>
        _requests.RunAsync(token => _connectors.RestartTaskAsync(task, token), cancellationToken);

    /// <summary>Restarts a connector and its tasks, or only the failed ones, on all workers (KIP-745).</summary>
    /// <returns>The status, with RESTARTING for the affected instances.</returns>
    /// <exception cref="RestException">The connector does not exist or has no status yet (404).</exception>
    public Task<ConnectorStatus> RestartAsync(RestartRequest request, CancellationToken cancellationToken) =>
        _requests.RunAsync(token => _connectors.RestartAsync(request, token), cancellationToken);

    /// <summary>Returns the committed offsets of a connector, as pairs of partition and offset.</summary>
    /// <exception cref="RestException">The connector does not exist (404).</exception>
    public Task<IReadOnlyList<OffsetEntry>> OffsetsAsync(string name, CancellationToken cancellationToken) =>
        _requests.RunAsync(token => _offsetRequests.ReadAsync(name, token), cancellationToken);

    /// <summary>Alters offsets of a stopped connector, after its tasks have stopped. A null offset deletes the committed one.</summary>
    /// <returns>A message for the user.</returns>
    /// <exception cref="RestException">The connector does not exist (404), is not stopped (400), or an offset is invalid (400).</exception>
    public Task<string> AlterOffsetsAsync(string name, IReadOnlyList<OffsetEntry> offsets, CancellationToken cancellationToken) =>
        ModifyOffsetsAsync(name, offsets ?? throw new ArgumentNullException(nameof(offsets)), cancellationToken);

    /// <summary>Deletes all offsets of a stopped connector, after its tasks have stopped.</summary>
    /// <returns>A message for the user.</returns>
    /// <exception cref="RestException">The connector does not exist (404), or is not stopped (400).</exception>
    public Task<string> ResetOffsetsAsync(string name, CancellationToken cancellationToken) => ModifyOffsetsAsync(name, null, cancellationToken);

    /// <summary>Sets the level of a logger on all workers (KIP-976).</summary>
    public Task SetLoggerLevelAsync(string logger, string level, CancellationToken cancellationToken) =>
        _requests.RunAsync(token => _configs.PutLoggerLevelAsync(logger, level, token), cancellationToken);

    // For tasks that a program starts on its own ConnectWorker. The herder's tasks report to the state machine.
    void ITaskListener.OnState(ConnectorTaskId task, RunState state, Exception? error, Waiting? waiting) =>
        _statuses.Put(task, new Status(state, _options.WorkerId, _group.Assignment.Generation, error?.ToString()) { Waiting = waiting });

    void ITaskListener.OnTopic(ConnectorTaskId task, string topic) => _topics.Record(task, topic);

    /// <summary>Returns why this worker cannot manage connectors, or null if it is healthy (KIP-1017).</summary>
    internal async Task<string?> FindProblemAsync() => await _loop.FindProblemAsync() ?? Problem;

    /// <summary>Returns a connector's configuration and status; null if it lacks either.</summary>
    internal (ConnectorInfo Info, ConnectorStatus Status)? Describe(string name) => _queries.Describe(name);

    /// <summary>Clears a connector's count of lost records.</summary>
    /// <exception cref="RestException">The connector does not exist (404).</exception>
    internal Task ClearLostAsync(string name, CancellationToken cancellationToken) =>
        _requests.RunAsync(token => _losses.ClearAsync(name, token), cancellationToken);

    /// <summary>Reports to every sink that this herder replaces one whose internal topic was <see cref="Truncated"/>.</summary>
    internal Task ReportRestoreAsync(string topic) =>
        _losses.OnRestoredAsync(topic, from one in _configs.State.Connectors where Plugins.ConnectorOf(one.Value.Configs)?.IsSource == false select one.Key);

    /// <summary>Runs plugin code for a request, such as a validation, on a plugin thread.</summary>
    internal Task<T> CallPluginAsync<T>(ConnectorPlugin? plugin, Func<T> call, CancellationToken cancellationToken) =>
        _requests.RunAsync(_ => _requests.CallPluginAsync(plugin, call), cancellationToken);

    /// <summary>Applies a patch function to a connector's current configuration, without losing a concurrent change.</summary>
    internal Task<ConnectorInfo> PatchAsync(
        string name,
        Func<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>> patch,
        CancellationToken cancellationToken
    ) => _requests.RunAsync(token => _connectors.PatchAsync(name, patch, token), cancellationToken);

    /// <summary>Stores the task configurations that a connector has generated on another worker.</summary>
    internal Task PutTasksAsync(
        string name,
        IReadOnlyList<IReadOnlyDictionary<string, string>> tasks,
        InternalRequestSignature signature,
        CancellationToken cancellationToken
    )
    {
        _leader.Verify(signature);
        return _requests.RunAsync(token => _writer.PutTasksAsync(name, null, tasks, token), cancellationToken);
    }

    /// <summary>Handles another worker's request to fence a connector's previous tasks.</summary>
    internal Task FenceAsync(string name, InternalRequestSignature signature, CancellationToken cancellationToken)
    {
        _leader.Verify(signature);
        return _fencing.FenceAsync(name, cancellationToken);
    }

    private static Task<string> FirstAsync(List<Task<string>> tasks)
    {
        var first = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var task in tasks)
            _ = ForwardAsync(task);
        return first.Task;

        async Task ForwardAsync(Task<string> task) => first.TrySetResult(await task);
    }

    private Task<string> ModifyOffsetsAsync(string name, IReadOnlyList<OffsetEntry>? offsets, CancellationToken cancellationToken) =>
        _requests.RunAsync(
            async token =>
            {
                await _group.AwaitStableAsync(token);
                return await _offsetRequests.ModifyAsync(name, offsets, token);
            },
            cancellationToken
        );
}
