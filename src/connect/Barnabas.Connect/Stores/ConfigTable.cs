using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Stores;

/// <summary>
/// The state built by replaying the config topic. Task configurations take effect at their commit record. Compaction can remove the connector record that
/// preceded them, so they are retained until a later connector record claims them (<see cref="TaskLink"/>). Thread-safe.
/// </summary>
internal sealed class ConfigTable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ConnectorConfig> _connectors = [];
    private readonly Dictionary<string, Dictionary<int, IReadOnlyDictionary<string, string>>> _uncommitted = [];
    private readonly Dictionary<string, Commit> _commits = [];
    private readonly Dictionary<string, TargetState> _targets = [];
    private readonly Dictionary<string, int> _taskCountRecords = [];
    private readonly Dictionary<string, int> _taskGenerations = [];
    private readonly HashSet<string> _pendingFencing = [];

    // Connectors whose last record follows their last commit record and has no task link.
    private readonly HashSet<string> _unlinked = [];
    private SessionKey? _sessionKey;
    private long _offset = -1;
    private ClusterConfigState? _state;

    // Built on demand, so that reading a long log does not copy the state for each record.
    public ClusterConfigState State
    {
        get
        {
            lock (_gate)
            {
                return _state ??= new ClusterConfigState
                {
                    Offset = _offset,
                    Connectors = new Dictionary<string, ConnectorConfig>(_connectors),
                    SessionKey = _sessionKey,
                    TaskCountRecords = new Dictionary<string, int>(_taskCountRecords),
                    PendingFencing = new HashSet<string>(_pendingFencing),
                    TaskGenerations = new Dictionary<string, int>(_taskGenerations),
                };
            }
        }
    }

    /// <summary>Applies the record at an offset. A snapshot has both the record and the new offset, or neither.</summary>
    public void Apply(ConfigRecord? record, long offset)
    {
        lock (_gate)
        {
            _offset = offset + 1;
            _state = null;
            switch (record)
            {
                case ConfigRecord.Connector { Configs: null } deletion:
                    Remove(deletion.Name);
                    break;
                case ConfigRecord.Connector connector:
                    SetConnector(connector.Name, connector.Configs, connector.Link);
                    break;
                case ConfigRecord.Target target:
                    SetTarget(target.Name, target.State);
                    break;
                case ConfigRecord.TaskConfig task:
                    SetTask(task.Id, task.Configs);
                    break;
                case ConfigRecord.Commit commit:
                    CommitTasks(commit.Name, commit.Count);
                    break;
                case ConfigRecord.Session session:
                    _sessionKey = session.Key;
                    break;
                case ConfigRecord.TaskCount count:
                    _taskCountRecords[count.Name] = count.Count;
                    _pendingFencing.Remove(count.Name);
                    break;
            }
        }
    }

    /// <summary>The records that create or update a connector.</summary>
    public List<ConfigRecord> PlanConnector(string name, IReadOnlyDictionary<string, string> configs, TargetState? target)
    {
        lock (_gate)
        {
            // An interrupted or concurrent write may have left a target state without a connector.
            if (!_connectors.ContainsKey(name) && _targets.ContainsKey(name))
                target ??= TargetState.Started;
            var connector = new ConfigRecord.Connector(name, configs, LinkOf(name, configs));
            return target is null ? [connector] : [new ConfigRecord.Target(name, target), connector];
        }
    }

    /// <summary>The records that delete a connector.</summary>
    public static List<ConfigRecord> PlanRemoval(string name) =>
        [new ConfigRecord.Connector(name, null, TaskLink.Unknown), new ConfigRecord.Target(name, null)];

    /// <summary>The records that replace a connector's tasks. The commit record is the last.</summary>
    public static List<ConfigRecord> PlanTasks(string name, IReadOnlyList<IReadOnlyDictionary<string, string>> tasks) =>
        [.. tasks.Select((configs, task) => new ConfigRecord.TaskConfig(new ConnectorTaskId(name, task), configs)), new ConfigRecord.Commit(name, tasks.Count)];

    /// <summary>
    /// Plans the repair records for connectors whose tasks may differ between workers, depending on how far the log was compacted when each worker read it.
    /// Valid only while no write is in progress.
    /// </summary>
    public List<(string Name, List<ConfigRecord> Records)> PlanRepairs()
    {
        lock (_gate)
        {
            var repairs = new List<(string, List<ConfigRecord>)>();
            foreach (var (name, connector) in _connectors)
            {
                if (!_commits.TryGetValue(name, out var commit))
                    continue;
                if (commit.Tasks is null || (_unlinked.Contains(name) && connector.TasksOffset < 0 && commit.Tasks.Count > 0))
                {
                    // The tasks are unknown here. The empty list makes the owner publish them; Apache Kafka's worker also needs the connector record.
                    repairs.Add((name, [new ConfigRecord.Commit(name, 0), new ConfigRecord.Connector(name, connector.Configs, TaskLink.Outdated)]));
                }
                else if (_uncommitted.TryGetValue(name, out var partial) && partial.Keys.Any(task => task < connector.Tasks.Count))
                {
                    // An interrupted write has superseded records of the committed tasks.
                    repairs.Add((name, PlanTasks(name, connector.Tasks)));
                }
                else if (_unlinked.Contains(name) && connector.Tasks.Count > 0)
                {
                    repairs.Add((name, [new ConfigRecord.Connector(name, connector.Configs, LinkOf(name, connector.Configs))]));
                }
            }

            return repairs;
        }
    }

    private TaskLink LinkOf(string name, IReadOnlyDictionary<string, string> configs) =>
        !_taskGenerations.ContainsKey(name) ? TaskLink.Unknown
        : _connectors.GetValueOrDefault(name) is not { TasksOffset: >= 0 } connector ? TaskLink.None
        : ConfigMaps.AreEqual(connector.Applied, configs) && ConfigMaps.AreEqual(connector.Configs, configs) ? TaskLink.Current
        : TaskLink.Outdated;

    private void Remove(string name)
    {
        _connectors.Remove(name);
        _uncommitted.Remove(name);
        _commits.Remove(name);
        _unlinked.Remove(name);
    }

    private void SetConnector(string name, IReadOnlyDictionary<string, string> configs, TaskLink link)
    {
        if (link == TaskLink.None)
            Remove(name);
        var old = _connectors.GetValueOrDefault(name);
        var connector = new ConnectorConfig(configs, _targets.GetValueOrDefault(name, TargetState.Started), []);
        _unlinked.Remove(name);
        if (_commits.TryGetValue(name, out var commit))
        {
            if (link == TaskLink.Unknown)
                _unlinked.Add(name);

            // Without a link, tasks that precede all known records of the connector may be those of a deleted one (KAFKA-16838).
            if (link != TaskLink.Unknown || old?.TasksOffset >= 0)
            {
                // Unless the link says that the tasks are current, the owner must publish them again: other workers may lack them.
                var applied =
                    link == TaskLink.Current && commit.Tasks is not null ? configs
                    : ConfigMaps.AreEqual(old?.Applied, configs) ? null
                    : old?.Applied;
                connector = connector with { Tasks = commit.Tasks ?? [], TasksOffset = commit.Offset, Applied = applied };
            }
        }

        _connectors[name] = connector;
    }

    private void SetTarget(string name, TargetState? target)
    {
        if (target is null)
            _targets.Remove(name);
        else
            _targets[name] = target.Value;
        if (_connectors.TryGetValue(name, out var old))
            _connectors[name] = old with { Target = target ?? TargetState.Started };
    }

    private void SetTask(ConnectorTaskId id, IReadOnlyDictionary<string, string>? configs)
    {
        if (!_uncommitted.TryGetValue(id.Connector, out var tasks))
            _uncommitted[id.Connector] = tasks = [];
        if (configs is null)
            tasks.Remove(id.Task);
        else
            tasks[id.Task] = configs;
        if (tasks.Count == 0)
            _uncommitted.Remove(id.Connector);
    }

    private void CommitTasks(string name, int count)
    {
        _uncommitted.Remove(name, out var written);
        List<IReadOnlyDictionary<string, string>>? tasks = Enumerable.Range(0, count).All(task => written?.ContainsKey(task) == true)
            ? [.. Enumerable.Range(0, count).Select(task => written![task])]
            : null;
        _commits[name] = new Commit(tasks, _offset);
        _unlinked.Remove(name);
        _pendingFencing.Add(name);
        _taskGenerations[name] = _taskGenerations.GetValueOrDefault(name, -1) + 1;
        if (_connectors.TryGetValue(name, out var old))
            _connectors[name] = old with { Tasks = tasks ?? [], Applied = tasks is null ? null : old.Configs, TasksOffset = _offset };
    }

    /// <summary>The last commit record of a connector name.</summary>
    /// <param name="Tasks">Null if compaction has removed some of the task records.</param>
    /// <param name="Offset">The offset after the record.</param>
    private sealed record Commit(IReadOnlyList<IReadOnlyDictionary<string, string>>? Tasks, long Offset);
}
