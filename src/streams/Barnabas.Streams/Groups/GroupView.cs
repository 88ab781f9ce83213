using Barnabas.Client.Consumer.Membership.ServerSide;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Streams.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Streams.Groups;

/// <summary>The status codes that a group reports with its assignment, as defined by KIP-1071.</summary>
internal enum GroupStatus : sbyte
{
    StaleTopology = 0,
    MissingSourceTopics = 1,
    IncorrectlyPartitionedTopics = 2,
    MissingInternalTopics = 3,
    ShutdownApplication = 4,
    AssignmentDelayed = 5,
}

/// <summary>The tasks assigned to a member.</summary>
/// <param name="Active">The active tasks.</param>
/// <param name="Standby">The standby tasks, whose changelogs the member replicates.</param>
/// <param name="IsPending">Whether the group cannot assign tasks yet.</param>
internal sealed record GroupAssignment(IReadOnlySet<TaskId> Active, IReadOnlySet<TaskId> Standby, bool IsPending)
{
    public static GroupAssignment None { get; } = new(new HashSet<TaskId>(), new HashSet<TaskId>(), IsPending: true);

    /// <summary>Whether the member is idle because the group runs another topology.</summary>
    public bool HasOtherTopology { get; init; }
}

/// <summary>A member's view of its group, under either group protocol. Written by heartbeats and read by the stream thread.</summary>
internal sealed class GroupView
{
    // Two default heartbeat intervals, so that a task.timeout.ms of 0 does not fail every first start.
    private static readonly TimeSpan TopicCreationTime = TimeSpan.FromSeconds(10);

    private readonly StreamsInstance _instance;
    private volatile GroupAssignment _assignment = GroupAssignment.None;
    private volatile Exception? _failure;
    private List<StreamsGroupHeartbeatResponse.StatusData> _status = [];
    private long? _topicsMissingSince;

    public GroupView(StreamsInstance instance, bool isClassic, bool requestsShutdown)
    {
        (_instance, IsClassic) = (instance, isClassic);
        Member = new()
        {
            Topology = GroupTopology.Of(instance.Topology, instance.Options, instance.MergesJoins),
            ProcessId = instance.ProcessId,
            Endpoint = instance.Options.Endpoint,
            ShutdownRequested = requestsShutdown,
            OnHeartbeatResponse = OnHeartbeatResponse,
        };
    }

    public bool IsClassic { get; }

    /// <summary>The member state that is reported to the group.</summary>
    public StreamsMember Member { get; }

    public GroupAssignment Assignment => _assignment;

    /// <summary>The error that requires the member to stop, or null if there is none.</summary>
    public Exception? Failure => _failure;

    /// <summary>Acknowledges the standby tasks, with the next heartbeat.</summary>
    public void AcknowledgeStandbys(IEnumerable<TaskId> tasks)
    {
        var standbys = tasks.Select(task => task.OnWire).ToHashSet();
        if (!standbys.SetEquals(Member.Standbys))
            Member.Standbys = standbys;
    }

    private void OnHeartbeatResponse(StreamsGroupHeartbeatResponse response)
    {
        if (!IsClassic && _instance.Options.StandbyReplicas > 0 && ReferenceEquals(_assignment, GroupAssignment.None))
            StreamsLogMessages.StandbysAreTheGroups(_instance.Logger, _instance.Options.ApplicationId);
        foreach (var status in response.Status ?? [])
            if (!_status.Exists(known => known.StatusDetail == status.StatusDetail))
                HandleStatus((GroupStatus)status.StatusCode, status.StatusDetail);
        _status = response.Status ?? _status;
        FailIfTopicsStayMissing();
        if (response.PartitionsByUserEndpoint is { } hosts)
        {
            // Each thread of an instance is a member, and has an entry.
            _instance.Instances =
            [
                .. hosts
                    .GroupBy(one => $"{one.UserEndpoint.Host}:{one.UserEndpoint.Port}")
                    .Select(host => new StreamsMetadata(
                        host.Key,
                        PartitionsOf(host.SelectMany(one => one.ActivePartitions)),
                        PartitionsOf(host.SelectMany(one => one.StandbyPartitions))
                    )),
            ];
        }
        // A member with another topology is idle, like one for which no task is left. Otherwise a rolling deployment would wait for it to become ready.
        var isPending = _status.Exists(status => status.StatusCode != (sbyte)GroupStatus.StaleTopology);
        _assignment = new(TasksOf(response.ActiveTasks) ?? _assignment.Active, TasksOf(response.StandbyTasks) ?? _assignment.Standby, isPending)
        {
            HasOtherTopology = IsClassic && _status.Exists(status => status.StatusCode == (sbyte)GroupStatus.StaleTopology),
        };
    }

    private void FailIfTopicsStayMissing()
    {
        var missing = _status.Find(status => status.StatusCode == (sbyte)GroupStatus.MissingInternalTopics);
        _topicsMissingSince = missing is null ? null : _topicsMissingSince ?? _instance.Time.GetTimestamp();
        if (_topicsMissingSince is { } since && _instance.Time.GetElapsedTime(since) > _instance.Options.TaskTimeout + TopicCreationTime)
            _failure ??= new KafkaException(ErrorCode.InvalidTopicException, $"Timed out creating internal topics. {missing!.StatusDetail}");
    }

    private void HandleStatus(GroupStatus status, string detail)
    {
        // Only the text distinguishes a topic that is being created from one that cannot be.
        var isNormal =
            status == GroupStatus.AssignmentDelayed
            || status == GroupStatus.MissingInternalTopics && !detail.Contains("failed", StringComparison.OrdinalIgnoreCase);
        var level = isNormal ? LogLevel.Information : LogLevel.Warning;
        StreamsLogMessages.GroupSays(_instance.Logger, level, _instance.Options.ApplicationId, detail);
        _failure ??= status switch
        {
            GroupStatus.ShutdownApplication => new ApplicationShutdownException(detail),
            GroupStatus.IncorrectlyPartitionedTopics => new TopologyException(detail),
            // Retried until task.timeout.ms, because the coordinator's metadata may not include a new topic yet.
            GroupStatus.MissingSourceTopics => new KafkaException(ErrorCode.UnknownTopicOrPartition, detail),
            _ => null,
        };
    }

    private static HashSet<TaskId>? TasksOf(List<StreamsGroupHeartbeatResponse.TaskIds>? tasks) =>
        tasks?.SelectMany(part => TaskId.Of(part.SubtopologyId, part.Partitions)).ToHashSet();

    private static HashSet<TopicPartition> PartitionsOf(IEnumerable<StreamsGroupHeartbeatResponse.TopicPartition> topics) =>
        [.. topics.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition)))];
}
