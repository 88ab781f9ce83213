using Barnabas.Metadata.Placement;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// The recent topics whose default replication factor was limited by the number of brokers. A controller cannot know how many brokers are still starting, so
/// these topics gain replicas on the brokers that join. Only the active controller knows them. Accessed only on the controller thread.
/// </summary>
internal sealed class YoungTopics(
    ControllerState state,
    ClusterControlManager cluster,
    ReplicationControlManager replication,
    IReplicaPlacer placer,
    TimeProvider time
)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    private readonly Dictionary<Uuid, long> _createdAt = [];

    /// <summary>Notes the topics of a request that get too few replicas by default, and returns the result unchanged.</summary>
    public ControllerResult<CreateTopicsResponse> Track(CreateTopicsRequest request, ControllerResult<CreateTopicsResponse> result)
    {
        if (state.Options.Config.IsSet(DefaultReplication.Key) || DefaultReplication.FactorOf(state.Image.Cluster) == DefaultReplication.MaxFactor)
            return result;
        var names = request.Topics.Where(topic => topic is { ReplicationFactor: -1, Assignments: [] }).Select(topic => topic.Name).ToHashSet();
        foreach (var topic in result.Records.Select(versioned => versioned.Record).OfType<TopicRecord>().Where(topic => names.Contains(topic.Name)))
            _createdAt[topic.TopicId] = time.GetTimestamp();
        return result;
    }

    /// <summary>Leaves the topics of a client's reassignment to that client, and returns the request unchanged.</summary>
    public AlterPartitionReassignmentsRequest Forget(AlterPartitionReassignmentsRequest request)
    {
        foreach (var topic in request.Topics)
            _createdAt.Remove(state.Image.Topics.Find(topic.Name)?.Id ?? Uuid.Zero);
        return request;
    }

    public void Clear() => _createdAt.Clear();

    /// <summary>Adds the reassignments that replicate the topics to a heartbeat, unless it changes the state that they depend on.</summary>
    public ControllerResult<T> Replicate<T>(ControllerResult<T> heartbeat)
    {
        if (heartbeat.Records.Count > 0 || _createdAt.Count == 0)
            return heartbeat;
        var brokers = cluster.UsableBrokers().Where(broker => !broker.Fenced).ToList();
        var factor = Math.Min(brokers.Count, DefaultReplication.MaxFactor);
        var (request, remaining) = (new AlterPartitionReassignmentsRequest(), RecordList.MaxRecords);
        foreach (var (topicId, createdAt) in _createdAt)
        {
            if (time.GetElapsedTime(createdAt) > MaxAge || state.Image.Topics.Find(topicId) is not { } topic)
            {
                _createdAt.Remove(topicId);
                continue;
            }
            if (topic.Partitions.Where(pair => pair.Value.Replicas.Length < factor).Take(remaining).ToList() is not { Count: > 0 } lacking)
                continue;
            remaining -= lacking.Count;
            var partitions = lacking.Zip(placer.Place(lacking.Count, factor, brokers), (pair, placed) => Extend(pair.Key, pair.Value.Replicas, placed));
            request.Topics.Add(new() { Name = topic.Name, Partitions = [.. partitions] });
        }
        return ControllerResult.Of(replication.AlterReassignments(request).Records, heartbeat.Response);
    }

    // Prefers the brokers in other racks.
    private AlterPartitionReassignmentsRequest.ReassignablePartition Extend(int index, int[] replicas, List<int> placed)
    {
        var racks = replicas.Select(RackOf).ToList();
        return new() { PartitionIndex = index, Replicas = [.. replicas.Union(placed.OrderBy(id => racks.Contains(RackOf(id)))).Take(placed.Count)] };
    }

    private string? RackOf(int brokerId) => state.Image.Cluster.Broker(brokerId)?.Rack;
}
