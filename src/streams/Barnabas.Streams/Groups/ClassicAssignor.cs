using Barnabas.Client.Consumer.Assignors;
using Barnabas.Client.Consumer.Membership;
using Barnabas.Client.Consumer.Membership.ServerSide;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Request = Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest;
using Response = Barnabas.Protocol.Messages.StreamsGroupHeartbeatResponse;

namespace Barnabas.Streams.Groups;

/// <summary>
/// Assigns tasks in a classic group, whose leader takes the role that the coordinator has in a streams group. The members and the leader exchange KIP-1071
/// messages (version 0) as user data, so the rest of the library handles only one protocol. Java instances cannot join such a group. During a rolling
/// deployment, a member stays idle if its topology has different tasks than the leader's topology, until a member with its topology becomes the leader.
/// </summary>
internal sealed class ClassicAssignor(
    TaskLayout layout,
    OrderPlan order,
    GroupView group,
    int standbyReplicas,
    Func<IEnumerable<(TaskId Task, long Offsets)>> onDisk
) : IPartitionAssignor
{
    private const string SourceTag = "source";
    private const string StandbysTag = "standbys";

    public string Name => "barnabas-streams";

    // A transaction cannot be committed while its member is rejoining the group.
    public bool SupportsCooperative => false;

    public ReadOnlyMemory<byte>? UserData(IReadOnlyCollection<string> topics) =>
        Write(
            new Request
            {
                ProcessId = group.Member.ProcessId,
                ClientTags = Tags(),
                UserEndpoint = group.Member.Endpoint is { } endpoint ? new() { Host = endpoint.Host, Port = endpoint.Port } : null,
                ActiveTasks = StreamsHeartbeats.TasksOf(group.Assignment.Active.Select(task => task.OnWire)),
                StandbyTasks = StreamsHeartbeats.TasksOf(group.Assignment.Standby.Select(task => task.OnWire)),
                TaskOffsets = [.. onDisk().Select(OffsetOf)],
                ShutdownApplication = group.Member.ShutdownRequested,
            }
        );

    public IReadOnlyDictionary<string, ConsumerProtocolAssignment> Assign(
        IReadOnlyDictionary<string, int> partitionCounts,
        IReadOnlyDictionary<TopicPartition, IReadOnlySet<string>> partitionRacks,
        IReadOnlyDictionary<string, MemberSubscription> members
    )
    {
        var all = members.ToDictionary(member => member.Key, member => Read<Request>(member.Value.UserData));
        var ids = Assignments.SortedMembers(members, _ => true).FindAll(id => HasSameTasks(all[id]));
        var requests = ids.ConvertAll(id => all[id]);
        var status = StatusOf([.. all.Values], partitionCounts);
        var partitions = partitionCounts
            .Where(topic => status.Count == 0 && layout.Reads(topic.Key))
            .SelectMany(topic => Enumerable.Range(0, topic.Value).Select(number => new TopicPartition(topic.Key, number)))
            .ToLookup(layout.TaskOf);
        var shares = requests.ConvertAll(request => new MemberTaskAssignment(
            request.ProcessId ?? "",
            TasksOf(request.ActiveTasks),
            TasksOf(request.StandbyTasks)
        )
        {
            OnDisk = (request.TaskOffsets ?? [])
                .Select(one => (TaskId.Of(one.SubtopologyId, [one.Partition]).Single(), one.Offset))
                .DistinctBy(one => one.Item1)
                .ToDictionary(),
        });
        StickyTaskAssignor.Assign([.. partitions.Select(task => task.Key)], shares, StandbysOf, order.IsOrdered);
        var hosts = requests
            .Zip(shares)
            .Where(member => member.First.UserEndpoint is not null)
            .Select(member => new Response.EndpointToPartitions
            {
                UserEndpoint = new() { Host = member.First.UserEndpoint!.Host, Port = member.First.UserEndpoint.Port },
                ActivePartitions = TopicsOf(member.Second.Active),
                StandbyPartitions = TopicsOf(member.Second.Standby),
            })
            .ToList();
        var assignments = ids.Zip(shares).ToDictionary(member => member.First, member => AssignmentOf(member.Second, status));
        var idle = status.Exists(one => one.StatusCode == (sbyte)GroupStatus.ShutdownApplication)
            ? status
            : Status(
                GroupStatus.StaleTopology,
                "The group leader's topology has other tasks. This instance is idle until the instances with that topology have left."
            );
        foreach (var id in members.Keys.Except(ids))
            assignments[id] = AssignmentOf(new("", new HashSet<TaskId>(), new HashSet<TaskId>()), idle);
        return assignments;

        ConsumerProtocolAssignment AssignmentOf(MemberTaskAssignment share, List<Response.StatusData> statuses)
        {
            var assignment = Assignments.ToMessage([.. share.Active.SelectMany(task => partitions[task])]);
            assignment.UserData = Write(
                new Response
                {
                    Status = statuses,
                    ActiveTasks = OnWire(share.Active),
                    StandbyTasks = OnWire(share.Standby),
                    PartitionsByUserEndpoint = hosts,
                }
            );
            return assignment;
        }

        List<Response.TopicPartition> TopicsOf(IEnumerable<TaskId> tasks) =>
            [
                .. tasks
                    .SelectMany(task => partitions[task])
                    .GroupBy(one => one.Topic, one => one.Partition)
                    .Select(topic => new Response.TopicPartition { Topic = topic.Key, Partitions = [.. topic] }),
            ];
    }

    public void OnAssignment(ConsumerProtocolAssignment assignment, int generation) => group.Member.OnHeartbeatResponse(Read<Response>(assignment.UserData));

    /// <summary>Whether the assignment that the coordinator has stored for a subscription is also valid for this member.</summary>
    public bool IsCurrent(ReadOnlyMemory<byte> subscription, ReadOnlyMemory<byte> assignment)
    {
        if (subscription.IsEmpty || assignment.IsEmpty || group.Member.ShutdownRequested)
            return false;
        var (before, endpoint) = (Read<Request>(ConsumerProtocol.ReadSubscription(subscription).UserData), group.Member.Endpoint);
        return (before.ClientTags ?? []).Select(tag => (tag.Key, tag.Value)).SequenceEqual(Tags().Select(tag => (tag.Key, tag.Value)))
            && before.UserEndpoint?.Host == endpoint?.Host
            && before.UserEndpoint?.Port == endpoint?.Port
            && Read<Response>(ConsumerProtocol.ReadWholeAssignment(assignment).UserData).Status is not { Count: > 0 };
    }

    private int StandbysOf(int part) => layout.IsStateful(part) ? standbyReplicas : 0;

    private List<Request.KeyValue> Tags() =>
        [
            .. layout.Sources.Select(source => new Request.KeyValue { Key = SourceTag, Value = source }),
            new() { Key = StandbysTag, Value = string.Join(',', layout.Parts.Where(part => !part.IsGlobal).Select(part => StandbysOf(part.Id))) },
        ];

    // Returns the statuses that prevent assigning tasks. A task with a missing source topic would produce incomplete join results.
    private List<Response.StatusData> StatusOf(List<Request> requests, IReadOnlyDictionary<string, int> partitionCounts)
    {
        if (requests.Find(request => request.ShutdownApplication) is { } failed)
            return Status(GroupStatus.ShutdownApplication, $"Instance {failed.ProcessId} failed and requested a shutdown of the whole application.");
        var missing = layout.NamedTopics.Where(topic => !partitionCounts.ContainsKey(topic)).ToList();
        return missing.Count == 0 ? [] : Status(GroupStatus.MissingSourceTopics, $"Source topics {string.Join(", ", missing)} are missing.");
    }

    private static List<Response.StatusData> Status(GroupStatus code, string detail) => [new() { StatusCode = (sbyte)code, StatusDetail = detail }];

    private bool HasSameTasks(Request request) =>
        (request.ClientTags ?? []).Where(tag => tag.Key == SourceTag).Select(tag => tag.Value).SequenceEqual(layout.Sources);

    private static Request.TaskOffset OffsetOf((TaskId Task, long Offsets) state) =>
        new()
        {
            SubtopologyId = state.Task.OnWire.Subtopology,
            Partition = state.Task.Partition,
            Offset = state.Offsets,
        };

    private static HashSet<TaskId> TasksOf(List<Request.TaskIds>? tasks) =>
        [.. (tasks ?? []).SelectMany(part => TaskId.Of(part.SubtopologyId, part.Partitions))];

    private static List<Response.TaskIds> OnWire(IEnumerable<TaskId> tasks) =>
        StreamsHeartbeats
            .TasksOf(tasks.Select(task => task.OnWire))
            .ConvertAll(part => new Response.TaskIds { SubtopologyId = part.SubtopologyId, Partitions = part.Partitions });

    private static byte[] Write(IMessage message)
    {
        using var writer = new MessageWriter();
        message.Write(writer, 0);
        return writer.ToArray();
    }

    private static T Read<T>(ReadOnlyMemory<byte>? bytes)
        where T : IMessage, new()
    {
        var reader = new MessageReader(bytes.GetValueOrDefault());
        var message = new T();
        message.Read(ref reader, 0);
        return message;
    }
}
