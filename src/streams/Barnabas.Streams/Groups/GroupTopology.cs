using System.Globalization;
using Barnabas.Protocol.Messages;
using Barnabas.Streams.Running;
using TopicInfo = Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest.TopicInfo;

namespace Barnabas.Streams.Groups;

/// <summary>
/// Converts a topology to the streams group format (KIP-1071): the topics that each sub-topology reads and writes, and the internal topics to create.
/// </summary>
internal static class GroupTopology
{
    /// <param name="topology">The topology.</param>
    /// <param name="options">The application options.</param>
    /// <param name="mergesJoins">Whether joins that share a topic form one group of co-partitioned topics. Java's library can leave overlapping groups.</param>
    public static StreamsGroupHeartbeatRequest.TopologyData Of(Topology topology, StreamsOptions options, bool mergesJoins = false)
    {
        var internalTopics = new InternalTopicConfigs(topology, options);
        var together = mergesJoins ? topology.ConnectedTopicGroups(options.ApplicationId) : topology.CopartitionedTopicGroups(options.ApplicationId);
        return new()
        {
            Subtopologies =
            [
                .. topology
                    .Subtopologies()
                    .Where(part => !part.IsGlobal && part.Nodes.Any(node => node.Topics.Count > 0))
                    .Select(part =>
                    {
                        var read = part.Nodes.SelectMany(node => node.Topics).Distinct(StringComparer.Ordinal).ToList();
                        var sources = read.Where(topic => !topology.IsInternal(topic)).Order(StringComparer.Ordinal).ToList();
                        var own = Sorted(read.Where(topology.IsInternal).Select(internalTopics.Repartition));
                        return new StreamsGroupHeartbeatRequest.Subtopology
                        {
                            SubtopologyId = part.Id.ToString(CultureInfo.InvariantCulture),
                            SourceTopics = sources,
                            SourceTopicRegex = [],
                            StateChangelogTopics = Sorted(topology.StoresOf(part).Where(store => store.IsRestored).Select(internalTopics.Changelog)),
                            RepartitionSinkTopics =
                            [
                                .. part
                                    .Nodes.Where(node => node.SinkTopic is { } topic && topology.IsInternal(topic))
                                    .Select(node => topology.NameOf(node.SinkTopic!, options.ApplicationId))
                                    .Distinct()
                                    .Order(StringComparer.Ordinal),
                            ],
                            RepartitionSourceTopics = own,
                            CopartitionGroups =
                            [
                                .. together
                                    .Where(group => group.Any(topic => sources.Contains(topic) || own.Exists(one => one.Name == topic)))
                                    .Select(group => new StreamsGroupHeartbeatRequest.CopartitionGroup
                                    {
                                        SourceTopics = [.. group.Where(sources.Contains).Select(topic => (short)sources.IndexOf(topic))],
                                        SourceTopicRegex = [],
                                        RepartitionSourceTopics =
                                        [
                                            .. group
                                                .Select(topic => own.FindIndex(one => one.Name == topic))
                                                .Where(index => index >= 0)
                                                .Select(index => (short)index),
                                        ],
                                    }),
                            ],
                        };
                    }),
            ],
        };
    }

    private static List<TopicInfo> Sorted(IEnumerable<TopicInfo> topics) => [.. topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)];
}

/// <summary>Builds the configurations of an application's internal topics.</summary>
internal sealed class InternalTopicConfigs(Topology topology, StreamsOptions options)
{
    /// <summary>Describes a repartition topic. Its records are purged after they are consumed.</summary>
    public TopicInfo Repartition(string topic) =>
        New(
            topology.NameOf(topic, options.ApplicationId),
            topology.PartitionsOf(topic) ?? 0,
            Configs(("cleanup.policy", "delete"), ("retention.ms", "-1"), ("segment.bytes", "52428800"))
        );

    /// <summary>Describes the changelog topic of a store.</summary>
    public TopicInfo Changelog(State.StoreDefinition store)
    {
        var configs = Configs(("cleanup.policy", store.CleanupPolicy));
        // Add a margin, because broker clocks can differ from record timestamps.
        if (store.HistoryRetention is { } history)
            configs["min.compaction.lag.ms"] = Sum((long)history.TotalMilliseconds, TimeSpan.FromDays(1));
        if (store.Retention is { } retention)
            configs["retention.ms"] = Sum(retention.Milliseconds, options.AdditionalChangelogRetention);
        foreach (var (name, value) in store.TopicProperties)
            configs[name] = value;
        return New(store.ChangelogOf(options.ApplicationId), 0, configs);
    }

    private static string Sum(long milliseconds, TimeSpan spare) =>
        long.CreateSaturating((Int128)milliseconds + (long)spare.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);

    private SortedDictionary<string, string> Configs(params (string Name, string Value)[] defaults)
    {
        var configs = new SortedDictionary<string, string>(defaults.ToDictionary(), StringComparer.Ordinal) { ["message.timestamp.type"] = "CreateTime" };
        foreach (var (name, value) in options.PropertiesWith(ClientSettings.TopicPrefix))
            configs[name] = value;
        return configs;
    }

    private TopicInfo New(string name, int partitions, SortedDictionary<string, string> configs) =>
        new()
        {
            Name = name,
            Partitions = partitions,
            ReplicationFactor = options.ReplicationFactor ?? -1,
            TopicConfigs = [.. configs.Select(config => new StreamsGroupHeartbeatRequest.KeyValue { Key = config.Key, Value = config.Value })],
        };
}
