using Barnabas.Client.Consumer.Assignors;
using Barnabas.Client.Consumer.Membership.ServerSide;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Answer = Barnabas.Protocol.Messages.StreamsGroupHeartbeatResponse;
using Wish = Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Barnabas.Streams.Groups;

/// <summary>
/// Shares out tasks on clusters without streams groups: the leader of a classic group does what the coordinator would. Members and leader exchange the
/// messages of KIP-1071, version 0, as user data, so the rest of the library knows one protocol. Java's members cannot be in such a group.
/// </summary>
internal sealed class ClassicAssignor(TaskLayout layout, GroupView group, int standbyReplicas) : IPartitionAssignor
{
    public string Name => "barnabas-streams";

    // A transaction could not be committed while its member joins.
    public bool SupportsCooperative => false;

    public ReadOnlyMemory<byte>? UserData(IReadOnlyCollection<string> topics) => Write(new Wish
    {
        ProcessId = group.Member.ProcessId,
        UserEndpoint = group.Member.Endpoint is { } endpoint ? new() { Host = endpoint.Host, Port = endpoint.Port } : null,
        ActiveTasks = StreamsHeartbeats.TasksOf(group.Assignment.Active.Select(task => task.OnWire)),
        StandbyTasks = StreamsHeartbeats.TasksOf(group.Assignment.Standby.Select(task => task.OnWire)),
        ShutdownApplication = group.Member.AsksForShutdown,
    });

    public IReadOnlyDictionary<string, ConsumerProtocolAssignment> Assign(
        IReadOnlyDictionary<string, int> partitionCounts, IReadOnlyDictionary<TopicPartition, IReadOnlySet<string>> partitionRacks,
        IReadOnlyDictionary<string, MemberSubscription> members)
    {
        var ids = Assignments.SortedMembers(members, _ => true);
        var wishes = ids.ConvertAll(id => Read<Wish>(members[id].UserData));
        var status = StatusOf(wishes, partitionCounts);
        var partitions = partitionCounts.Where(_ => status.Count == 0)
            .SelectMany(topic => Enumerable.Range(0, topic.Value).Select(number => new TopicPartition(topic.Key, number))).ToLookup(layout.TaskOf);
        var shares = wishes.ConvertAll(wish => new TaskShare(wish.ProcessId ?? "", TasksOf(wish.ActiveTasks), TasksOf(wish.StandbyTasks)));
        StickyTasks.Share([.. partitions.Select(task => task.Key)], shares, part => layout.IsStateful(part) ? standbyReplicas : 0);
        var hosts = wishes.Zip(shares).Where(member => member.First.UserEndpoint is not null).Select(member => new Answer.EndpointToPartitions
        {
            UserEndpoint = new() { Host = member.First.UserEndpoint!.Host, Port = member.First.UserEndpoint.Port },
            ActivePartitions = TopicsOf(member.Second.Active),
            StandbyPartitions = TopicsOf(member.Second.Standby),
        }).ToList();
        return ids.Zip(shares).ToDictionary(member => member.First, member => AssignmentOf(member.Second));

        ConsumerProtocolAssignment AssignmentOf(TaskShare share)
        {
            var assignment = Assignments.ToMessage([.. share.Active.SelectMany(task => partitions[task])]);
            assignment.UserData = Write(
                new Answer { Status = status, ActiveTasks = OnWire(share.Active), StandbyTasks = OnWire(share.Standby), PartitionsByUserEndpoint = hosts });
            return assignment;
        }

        List<Answer.TopicPartition> TopicsOf(IEnumerable<TaskId> tasks) =>
        [
            .. tasks.SelectMany(task => partitions[task]).GroupBy(one => one.Topic, one => one.Partition)
                .Select(topic => new Answer.TopicPartition { Topic = topic.Key, Partitions = [.. topic] }),
        ];
    }

    public void OnAssignment(ConsumerProtocolAssignment assignment, int generation) => group.Member.Told(Read<Answer>(assignment.UserData));

    // Why no task is given out: one that lacked a topic would join its records with nothing.
    private List<Answer.StatusData> StatusOf(List<Wish> wishes, IReadOnlyDictionary<string, int> partitionCounts)
    {
        if (wishes.Find(wish => wish.ShutdownApplication) is { } failed)
            return Status(GroupStatus.ShutdownApplication, $"Instance {failed.ProcessId} has failed and asks the whole application to stop.");
        var missing = layout.NamedTopics.Where(topic => !partitionCounts.ContainsKey(topic)).ToList();
        return missing.Count == 0 ? [] : Status(GroupStatus.MissingSourceTopics, $"Source topics {string.Join(", ", missing)} are missing.");

        static List<Answer.StatusData> Status(GroupStatus code, string detail) => [new() { StatusCode = (sbyte)code, StatusDetail = detail }];
    }

    private static HashSet<TaskId> TasksOf(List<Wish.TaskIds>? tasks) => [.. (tasks ?? []).SelectMany(part => TaskId.Of(part.SubtopologyId, part.Partitions))];

    private static List<Answer.TaskIds> OnWire(IEnumerable<TaskId> tasks) => StreamsHeartbeats.TasksOf(tasks.Select(task => task.OnWire))
        .ConvertAll(part => new Answer.TaskIds { SubtopologyId = part.SubtopologyId, Partitions = part.Partitions });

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
