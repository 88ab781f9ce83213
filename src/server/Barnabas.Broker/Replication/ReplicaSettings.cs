using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tiering;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>The sides on which replication of a partition is throttled (KIP-73).</summary>
[Flags]
internal enum ThrottleSides
{
    None = 0,
    Leader = 1,
    Follower = 2,
}

/// <summary>The settings of a topic that its replicas on this broker use, resolved once for all partitions. Immutable.</summary>
internal sealed class ReplicaSettings
{
    private const int AllPartitions = -1;

    private readonly HashSet<int> _leaderThrottled;
    private readonly HashSet<int> _followerThrottled;

    public ReplicaSettings(MetadataImage image, string topic, BrokerConfig broker, TieredTopicHistory? tiering)
    {
        var overrides = image.Configs.ConfigsOf(ConfigResource.ForTopic(topic));
        Log = LogConfigOf(image, topic, broker, tiering);
        MinInSync = MinInSyncReplicas.Of(image, topic, broker);
        _leaderThrottled = ThrottledPartitions(overrides.GetValueOrDefault("leader.replication.throttled.replicas", ""), broker.NodeId);
        _followerThrottled = ThrottledPartitions(overrides.GetValueOrDefault("follower.replication.throttled.replicas", ""), broker.NodeId);
    }

    public LogConfig Log { get; }

    public int MinInSync { get; }

    /// <summary>Builds the configuration of a topic's logs. The history is null on a broker without remote storage.</summary>
    public static LogConfig LogConfigOf(MetadataImage image, string topic, BrokerConfig broker, TieredTopicHistory? tiering) =>
        LogConfigs.For(broker, tiering?.OverridesOf(image, topic) ?? image.Configs.ConfigsOf(ConfigResource.ForTopic(topic)), tiering is not null);

    public ThrottleSides ThrottlesOf(int partition) =>
        (_leaderThrottled.Contains(AllPartitions) || _leaderThrottled.Contains(partition) ? ThrottleSides.Leader : ThrottleSides.None)
        | (_followerThrottled.Contains(AllPartitions) || _followerThrottled.Contains(partition) ? ThrottleSides.Follower : ThrottleSides.None);

    /// <summary>
    /// Parses a throttled replica list of PARTITION:BROKER entries, and returns the partitions listed for this broker. In both the leader list and the follower
    /// list, BROKER is the broker that applies the throttle.
    /// </summary>
    private static HashSet<int> ThrottledPartitions(string list, int localId)
    {
        HashSet<int> partitions = [];
        foreach (var entry in list.Split(',', StringSplitOptions.TrimEntries))
        {
            if (entry == "*")
                partitions.Add(AllPartitions);
            else if (entry.Split(':') is [var index, var broker] && Parse(broker) == localId && Parse(index) is { } partition)
                partitions.Add(partition);
        }
        return partitions;
    }

    private static int? Parse(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : null;
}
