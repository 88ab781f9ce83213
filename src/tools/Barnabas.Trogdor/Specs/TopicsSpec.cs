using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Trogdor.Specs;

/// <summary>The topics that a workload creates. It writes to the active ones.</summary>
internal sealed class TopicsSpec
{
    private const short DefaultReplicationFactor = 3;
    private const int TopicsPerRequest = 10;
    private const int MaxDescribeAttempts = 40;
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, NewTopic> _topics = new(StringComparer.Ordinal);
    private long _partitionCount;

    public TopicsSpec(FieldReader spec, string activeField, string? inactiveField = null)
    {
        if (inactiveField is not null)
            _ = Read(spec, inactiveField);
        var active = Read(spec, activeField).Distinct().Select(name => _topics[name]);
        ActivePartitions = [.. active.SelectMany(topic => Enumerable.Range(0, topic.PartitionCount).Select(index => new TopicPartition(topic.Name, index)))];
        spec.Require(ActivePartitions.Count > 0, "You must specify at least one active topic");
    }

    public IReadOnlyList<TopicPartition> ActivePartitions { get; }

    public int Count => _topics.Count;

    /// <summary>Creates the missing topics and checks the partition count of each.</summary>
    public async Task CreateAsync(AdminClient admin, TimeProvider time, CancellationToken stop)
    {
        foreach (var batch in _topics.Values.Chunk(TopicsPerRequest))
        {
            foreach (var (name, outcome) in await admin.CreateTopicsAsync(batch, cancellationToken: stop))
                if (outcome.Error is { ErrorCode: not ErrorCode.TopicAlreadyExists } error)
                    throw new InvalidOperationException($"Unable to create topic {name}: {error.Message}");
        }

        foreach (var batch in _topics.Keys.Chunk(TopicsPerRequest))
        foreach (var (name, outcome) in await DescribeAsync(admin, batch, time, stop))
            if (outcome.Value.Partitions.Count is var actual && actual != _topics[name].PartitionCount)
                throw new InvalidOperationException(
                    $"Topic '{name}' exists, but has {actual} partitions, while the spec requests {_topics[name].PartitionCount}."
                );
    }

    // Brokers learn of a new topic after the controller has responded.
    private static async Task<IReadOnlyDictionary<string, Outcome<TopicDescription>>> DescribeAsync(
        AdminClient admin,
        string[] names,
        TimeProvider time,
        CancellationToken stop
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            var topics = await admin.DescribeTopicsAsync(names, cancellationToken: stop);
            if (attempt == MaxDescribeAttempts || topics.Values.All(topic => topic.Error?.ErrorCode != ErrorCode.UnknownTopicOrPartition))
                return topics;
            await Task.Delay(RetryBackoff, time, stop);
        }
    }

    private static NewTopic ReadTemplate(FieldReader topic)
    {
        var partitions = Math.Max(1, topic.Int("numPartitions"));
        var replicationFactor = topic.Int("replicationFactor", max: short.MaxValue);
        var assignments = new Dictionary<int, IReadOnlyList<int>>();
        if (topic.Object("partitionAssignments") is { } replicas)
            foreach (var key in replicas.Names)
                assignments[int.TryParse(key, out var index) ? index : throw replicas.Malformed(key, "a partition number")] = replicas.Ints(key);
        return new NewTopic
        {
            Name = "",
            PartitionCount = assignments.Count > 0 ? assignments.Count : partitions,
            ReplicationFactor = replicationFactor > 0 ? (short)replicationFactor : DefaultReplicationFactor,
            Assignments = assignments.Count > 0 ? assignments : null,
            Configs = topic.Map("configs").ToDictionary(entry => entry.Key, string? (entry) => entry.Value),
        };
    }

    private List<string> Read(FieldReader spec, string field)
    {
        var names = new List<string>();
        foreach (var (pattern, topic) in spec.Objects(field))
        {
            var template = ReadTemplate(topic);
            foreach (var name in RangeExpander.Expand(spec, [pattern], TrogdorLimits.Topics))
            {
                names.Add(name);
                _topics[name] = template with { Name = name };
                _partitionCount += template.PartitionCount;
            }

            spec.Require(_topics.Count <= TrogdorLimits.Topics, $"{field} exceeds the limit of {TrogdorLimits.Topics} topics");
            spec.Require(_partitionCount <= TrogdorLimits.Partitions, $"{field} exceeds the limit of {TrogdorLimits.Partitions} partitions");
        }

        return names;
    }
}
