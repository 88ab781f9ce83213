using Barnabas.Connect.Herding;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Distributed;

/// <summary>Computes the assignments for each rebalance during one term as group leader. Uses no clock or I/O. Not thread-safe.</summary>
internal sealed class GroupLeader(int maxDelayMs)
{
    private readonly IncrementalCooperativeAssignor _assignor = new(maxDelayMs);

    /// <summary>The outcome of the last successful round.</summary>
    public Placement Placement { get; private set; } = Placement.Empty;

    /// <summary>Returns the assignment of each member, by member ID.</summary>
    /// <param name="leader">The leader's member ID.</param>
    /// <param name="version">The version of the protocol.</param>
    /// <param name="members">The state that each member joined with, by member ID.</param>
    /// <param name="config">A configuration at least as new as that of every member; null if the leader could not read one.</param>
    /// <param name="nowMs">The time in milliseconds of a monotonic clock.</param>
    public Dictionary<string, ConnectAssignment> Assign(
        string leader,
        short version,
        IReadOnlyDictionary<string, WorkerState> members,
        ClusterConfigState? config,
        long nowMs
    )
    {
        var offset = Math.Max(members.Values.Max(member => member.ConfigOffset), config?.Offset ?? -1);
        var header = new ConnectAssignment
        {
            Leader = leader,
            LeaderUrl = members[leader].Url,
            ConfigOffset = offset,
        };

        // A failed assignment changes nothing: the members keep their work, read the config topic and rejoin.
        if (config is null || members.Values.Any(member => MayRunReplacedTasks(member, config)))
            return members.Keys.ToDictionary(member => member, _ => header with { Error = ConnectAssignment.ConfigMismatch });

        var configured = new ConnectorsAndTasks(
            config.Connectors.Keys.Where(ConnectorLimits.IsAssignable),
            config.Connectors.SelectMany(entry => Enumerable.Range(0, entry.Value.Tasks.Count).Select(task => new ConnectorTaskId(entry.Key, task)))
        );
        var round = members[leader].Url == WorkerAddress.NoUrl ? PinToLeader() : Distribute(configured, members);
        Placement = Placement.Of(round, members);
        return members.Keys.ToDictionary(
            member => member,
            member => header with { Assigned = round.Added[member], Revoked = round.Revoked[member], DelayMs = round.DelayMs }
        );

        ClusterAssignment Distribute(ConnectorsAndTasks work, IReadOnlyDictionary<string, WorkerState> states) =>
            version == ConnectProtocol.Eager ? EagerAssignor.Assign(work, states.Keys) : _assignor.Assign(work, states, nowMs);

        // With the eager protocol, the members keep nothing.
        ClusterAssignment PinToLeader()
        {
            var withoutConnectors = PinnedConnectors.TasksOnly(members);
            var tasks = Distribute(new ConnectorsAndTasks([], configured.Tasks), withoutConnectors);
            return PinnedConnectors.AddTo(tasks, configured.Connectors, leader, version == ConnectProtocol.Eager ? withoutConnectors : members);
        }
    }

    // A member stops replaced tasks before it joins, but only those that it knows to be replaced.
    private static bool MayRunReplacedTasks(WorkerState member, ClusterConfigState config) =>
        member.AssignedWork.Tasks.Any(task => config.Connectors.TryGetValue(task.Connector, out var connector) && member.ConfigOffset < connector.TasksOffset);
}

/// <summary>
/// Maps each connector and task to the URL of the worker that runs it. Also lists the connectors and tasks that stay unassigned in case their departed worker
/// returns. Immutable.
/// </summary>
internal sealed record Placement(IReadOnlyDictionary<string, string> Connectors, IReadOnlyDictionary<ConnectorTaskId, string> Tasks, ConnectorsAndTasks Lost)
{
    public static Placement Empty { get; } = new(new Dictionary<string, string>(), new Dictionary<ConnectorTaskId, string>(), ConnectorsAndTasks.Empty);

    public static Placement Of(ClusterAssignment round, IReadOnlyDictionary<string, WorkerState> members)
    {
        var connectors = new Dictionary<string, string>();
        var tasks = new Dictionary<ConnectorTaskId, string>();
        foreach (var (member, work) in round.All)
        {
            foreach (var connector in work.Connectors)
                connectors[connector] = members[member].Url;
            foreach (var task in work.Tasks)
                tasks[task] = members[member].Url;
        }

        return new Placement(connectors, tasks, round.Lost);
    }
}
