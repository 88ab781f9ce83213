using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Membership.ServerSide;

/// <summary>The state that a streams group member exchanges with the coordinator. A task is a subtopology and a partition.</summary>
internal sealed class StreamsMember
{
    /// <summary>The application's topology.</summary>
    public required StreamsGroupHeartbeatRequest.TopologyData Topology { get; init; }

    /// <summary>The process that the member is part of.</summary>
    public required string ProcessId { get; init; }

    /// <summary>The interactive query endpoint, or null if there is no endpoint.</summary>
    public (string Host, ushort Port)? Endpoint { get; init; }

    /// <summary>The owned standby tasks.</summary>
    public volatile IReadOnlySet<(string Subtopology, int Partition)> Standbys = new HashSet<(string, int)>();

    /// <summary>Whether the member requests that all members shut down.</summary>
    public bool ShutdownRequested { get; init; }

    /// <summary>Receives each heartbeat response. Tasks, status and endpoints are null if unchanged. Runs concurrently with polls.</summary>
    public required Action<StreamsGroupHeartbeatResponse> OnHeartbeatResponse { get; init; }
}

/// <summary>Builds StreamsGroupHeartbeat requests (KIP-1071) and maps the assigned tasks to topic partitions for the consumer.</summary>
internal sealed class StreamsHeartbeats(ConsumerContext context, StreamsMember member) : IHeartbeatBuilder
{
    private const string ProtocolNotSupported = "The cluster does not support the STREAMS group protocol.";
    private const int MaxMetadataAttempts = 20;

    // Maps the known topic ids to subtopologies.
    private readonly Dictionary<Uuid, string> _subtopologies = [];
    private LocalAssignment? _active;
    private IReadOnlySet<(string, int)>? _standbys;
    private int _endpointEpoch;
    private bool _mayHaveMissedTasks;

    public bool HasPendingChanges => _standbys is { } reported && !reported.Equals(member.Standbys);

    public void Reset() => (_active, _standbys, _endpointEpoch, _mayHaveMissedTasks) = (null, null, -1, true);

    public Heartbeat Build(ConsumerMembershipManager manager, HeartbeatSubscription subscription)
    {
        var request = new StreamsGroupHeartbeatRequest
        {
            GroupId = context.Options.GroupId!,
            MemberId = manager.MemberId,
            MemberEpoch = manager.MemberEpoch,
            EndpointInformationEpoch = _endpointEpoch,
        };
        if (manager.State is MemberState.Leaving)
            return new Heartbeat(false, (connection, stop) => SendAsync(connection, request, stop));
        if (manager.MemberEpoch == ConsumerMembershipManager.JoinEpoch)
        {
            request.RebalanceTimeoutMs = (int)context.Options.MaxPollInterval.TotalMilliseconds;
            request.Topology = member.Topology;
            request.ProcessId = member.ProcessId;
            request.ClientTags = [];
            request.ShutdownApplication = member.ShutdownRequested;
            if (context.Options.ClientRack.Length > 0)
                request.RackId = context.Options.ClientRack;
            if (member.Endpoint is { } endpoint)
                request.UserEndpoint = new() { Host = endpoint.Host, Port = endpoint.Port };
        }
        var standbys = member.Standbys;
        var reportsTasks = !manager.Current.Equals(_active) || !standbys.Equals(_standbys) || request.Topology is not null;
        if (reportsTasks)
        {
            request.ActiveTasks = TasksOf(
                request.Topology is not null
                    ? []
                    : manager.Current.Partitions.SelectMany(topic => topic.Value.Select(partition => (_subtopologies[topic.Key], partition)))
            );
            request.StandbyTasks = TasksOf(request.Topology is not null ? [] : standbys);
            request.WarmupTasks = [];
            (_active, _standbys) = (manager.Current, standbys);
        }
        return new Heartbeat(reportsTasks, (connection, stop) => SendAsync(connection, request, stop));
    }

    public static List<StreamsGroupHeartbeatRequest.TaskIds> TasksOf(IEnumerable<(string Subtopology, int Partition)> tasks) =>
        [
            .. tasks
                .Distinct()
                .GroupBy(task => task.Subtopology)
                .OrderBy(group => group.Key, StringComparer.Ordinal)
                .Select(group => new StreamsGroupHeartbeatRequest.TaskIds
                {
                    SubtopologyId = group.Key,
                    Partitions = [.. group.Select(task => task.Partition).Order()],
                }),
        ];

    private async Task<HeartbeatResult> SendAsync(NodeConnection connection, StreamsGroupHeartbeatRequest request, CancellationToken stop)
    {
        if (!connection.Versions.Supports(ApiKey.StreamsGroupHeartbeat))
            throw new UnsupportedVersionException(ProtocolNotSupported);
        var response = await connection.SendAsync(request, connection.Versions.Choose(ApiKey.StreamsGroupHeartbeat), stop);
        if (response.ErrorCode != ErrorCode.None)
            return new HeartbeatResult(response.ErrorCode, response.ErrorMessage, response.MemberEpoch, response.HeartbeatIntervalMs, null);
        if (_mayHaveMissedTasks && response is { ActiveTasks: null, MemberEpoch: > 0 })
            await AddTasksAsync(connection, request, response, stop);
        (_endpointEpoch, _mayHaveMissedTasks) = (response.EndpointInformationEpoch, false);
        member.OnHeartbeatResponse(response);
        var assignment = response.ActiveTasks is { } active ? await PartitionsOfAsync(active, stop) : null;
        return new HeartbeatResult(ErrorCode.None, null, response.MemberEpoch, response.HeartbeatIntervalMs, assignment);
    }

    // Unlike in KIP-848, the coordinator sends a member's tasks only once, when they change. If that response is lost, they would never run.
    private static async Task AddTasksAsync(
        NodeConnection connection,
        StreamsGroupHeartbeatRequest request,
        StreamsGroupHeartbeatResponse response,
        CancellationToken stop
    )
    {
        var group = (await connection.SendAsync(new StreamsGroupDescribeRequest { GroupIds = [request.GroupId] }, stop)).Groups[0];
        if (group.ErrorCode != ErrorCode.None)
            throw group.ErrorCode.ToException(group.ErrorMessage);
        // If the member was removed, its next heartbeat detects that.
        if (group.Members.Find(one => one.MemberId == request.MemberId) is not { Assignment: var tasks })
            return;
        (response.ActiveTasks, response.StandbyTasks) = (tasks.ActiveTasks.ConvertAll(Convert), tasks.StandbyTasks.ConvertAll(Convert));

        static StreamsGroupHeartbeatResponse.TaskIds Convert(StreamsGroupDescribeResponse.TaskIds part) =>
            new() { SubtopologyId = part.SubtopologyId, Partitions = part.Partitions };
    }

    // The assignment may include new topics or partitions that are not in this client's metadata yet.
    private async Task<Dictionary<Uuid, IReadOnlySet<int>>> PartitionsOfAsync(List<StreamsGroupHeartbeatResponse.TaskIds> tasks, CancellationToken stop)
    {
        var topics = tasks
            .SelectMany(task =>
                member.Topology.Subtopologies.First(part => part.SubtopologyId == task.SubtopologyId) is var part
                    ? part.SourceTopics.Concat(part.RepartitionSourceTopics.Select(topic => topic.Name)).Select(topic => (Topic: topic, Task: task))
                    : []
            )
            .ToList();
        var snapshot = context.Cluster.Metadata.Current;
        for (var attempts = 0; !topics.GroupBy(one => one.Task, one => one.Topic).All(task => IsKnown(task.Key, task)); attempts++)
        {
            // The heartbeat is retried, which requests the tasks again.
            if (attempts == MaxMetadataAttempts)
                throw ErrorCode.UnknownTopicOrPartition.ToException("The cluster's metadata lacks partitions of the assigned tasks.");
            await Task.Delay(context.Options.RetryBackoff, context.Time, stop);
            snapshot = await context.Cluster.Metadata.RefreshAsync(stop);
        }
        var partitions = new Dictionary<Uuid, IReadOnlySet<int>>();
        foreach (var (name, task) in topics)
        {
            var topic = snapshot.Topics[name];
            _subtopologies[topic.TopicId] = task.SubtopologyId;
            if (task.Partitions.Where(partition => partition < topic.Partitions.Count).ToHashSet() is { Count: > 0 } found)
                partitions[topic.TopicId] = found;
        }
        return partitions;

        bool IsKnown(StreamsGroupHeartbeatResponse.TaskIds task, IEnumerable<string> names) =>
            names.All(snapshot.Topics.ContainsKey)
            && task.Partitions.TrueForAll(partition => names.Any(name => partition < snapshot.Topics[name].Partitions.Count));
    }
}
