using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Streams.Running;
using Part = Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest.Subtopology;
using TopicInfo = Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest.TopicInfo;

namespace Barnabas.Streams.Groups;

/// <summary>Plans and creates repartition and changelog topics, with the same partition counts as Kafka Streams for Java and the group coordinator.</summary>
internal static class InternalTopics
{
    /// <summary>Checks the topics that the application reads.</summary>
    /// <returns>The internal topics that the application needs.</returns>
    /// <exception cref="KafkaException">The cluster is unreachable, a request is rejected, or a source topic is missing.</exception>
    /// <exception cref="TopologyException">Topics that are joined have different numbers of partitions.</exception>
    public static async Task<IReadOnlyList<NewTopic>> PlanAsync(StreamsInstance instance, CancellationToken stop)
    {
        var topology = instance.Topology;
        if (topology.HasPatterns)
            topology.FindTopics([.. (await instance.Admin.ListTopicsAsync(cancellationToken: stop)).Select(topic => topic.Name)]);
        var parts = GroupTopology.Of(topology, instance.Options, mergesJoins: true).Subtopologies;
        var read = parts.SelectMany(part => part.SourceTopics).Union(topology.Globals()?.Nodes.SelectMany(node => node.Topics) ?? []).ToList();
        var counts = await CountPartitionsAsync(instance.Admin, read, stop);
        if (read.FindAll(topic => !counts.ContainsKey(topic)) is { Count: > 0 } missing)
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Source topics {string.Join(", ", missing)} are missing: create them first.");
        CountRepartitionTopics(parts, counts);
        var countsAsInJava = new Dictionary<string, int>(counts);
        foreach (var part in parts)
            Copartition(part, counts);
        foreach (var part in GroupTopology.Of(topology, instance.Options).Subtopologies)
            Copartition(part, countsAsInJava);
        instance.MergesJoins = counts.Any(count => countsAsInJava[count.Key] != count.Value);
        return
        [
            .. parts.SelectMany(part => part.RepartitionSourceTopics).Select(topic => New(topic, counts[topic.Name])),
            .. parts.SelectMany(part => part.StateChangelogTopics.ExceptBy(read, topic => topic.Name).Select(topic => New(topic, CountTasks(part, counts)))),
        ];
    }

    /// <summary>Creates the missing internal topics for a classic group. For a streams group, the coordinator creates them.</summary>
    /// <inheritdoc cref="PlanAsync" path="/exception"/>
    public static async Task CreateMissingAsync(StreamsInstance instance, CancellationToken stop)
    {
        var wanted = await PlanAsync(instance, stop);
        var counts = await CountPartitionsAsync(instance.Admin, [.. wanted.Select(topic => topic.Name)], stop);
        if (wanted.FirstOrDefault(topic => counts.TryGetValue(topic.Name, out var count) && count != topic.PartitionCount) is { } wrong)
        {
            throw new TopologyException(
                $"Internal topic {wrong.Name} has {counts[wrong.Name]} partitions and needs {wrong.PartitionCount}: run kafka-streams-application-reset.sh."
            );
        }
        if (wanted.Where(topic => !counts.ContainsKey(topic.Name)).ToList() is not { Count: > 0 } missing)
            return;
        foreach (var (name, made) in await instance.Admin.CreateTopicsAsync(missing, cancellationToken: stop))
        {
            // Another member may have created the topic first.
            if (made.Error is { ErrorCode: not ErrorCode.TopicAlreadyExists } error)
                throw new KafkaException(error.ErrorCode, $"Topic {name} cannot be created: {error.Message}", error);
        }
    }

    // Omits topics that do not exist.
    private static async Task<Dictionary<string, int>> CountPartitionsAsync(AdminClient admin, List<string> topics, CancellationToken stop) =>
        topics.Count == 0
            ? []
            : (await admin.DescribeTopicsAsync(topics, cancellationToken: stop))
                .Where(topic => topic.Value.Error?.ErrorCode != ErrorCode.UnknownTopicOrPartition)
                .ToDictionary(topic => topic.Key, topic => topic.Value.Value.Partitions.Count);

    private static int CountTasks(Part part, Dictionary<string, int> counts) =>
        part.SourceTopics.Concat(part.RepartitionSourceTopics.Select(topic => topic.Name)).Max(topic => counts.GetValueOrDefault(topic));

    // By default, a repartition topic has one partition per task of the sub-topology that writes it.
    private static void CountRepartitionTopics(List<Part> parts, Dictionary<string, int> counts)
    {
        var topics = parts.SelectMany(part => part.RepartitionSourceTopics).ToList();
        foreach (var topic in topics.Where(topic => topic.Partitions > 0))
            counts[topic.Name] = topic.Partitions;
        while (topics.Find(topic => !counts.ContainsKey(topic.Name)) is { } open)
        {
            var known = counts.Count;
            foreach (var part in parts.Where(part => CountTasks(part, counts) > 0))
            foreach (var topic in part.RepartitionSinkTopics)
                counts.TryAdd(topic, CountTasks(part, counts));
            if (counts.Count == known)
                throw new TopologyException(
                    $"Cannot determine the partition count of {open.Name}: no input topic feeds it. Create a topic that matches the upstream source pattern."
                );
        }
    }

    /// <summary>Gives the repartition topics of each join the partition count of its other topics, one group after another, as the coordinator does.</summary>
    private static void Copartition(Part part, Dictionary<string, int> counts)
    {
        foreach (var group in part.CopartitionGroups)
        {
            var own = group.RepartitionSourceTopics.ConvertAll(index => part.RepartitionSourceTopics[index]);
            var given = group.SourceTopics.ConvertAll(index => part.SourceTopics[index]);
            given.AddRange(own.Where(topic => topic.Partitions > 0).Select(topic => topic.Name));
            if (given.DistinctBy(topic => counts[topic]).Count() > 1)
            {
                var sizes = string.Join(", ", given.Order(StringComparer.Ordinal).Select(topic => $"{topic} has {counts[topic]}"));
                throw new TopologyException($"Topics that are joined need the same number of partitions, but {sizes}: repartition one before the join.");
            }
            var count = given.Count > 0 ? counts[given[0]] : own.Max(topic => counts[topic.Name]);
            foreach (var topic in own)
                counts[topic.Name] = count;
        }
    }

    private static NewTopic New(TopicInfo topic, int partitions) =>
        new()
        {
            Name = topic.Name,
            PartitionCount = partitions,
            ReplicationFactor = topic.ReplicationFactor,
            Configs = topic.TopicConfigs.ToDictionary(config => config.Key, config => (string?)config.Value),
        };
}
