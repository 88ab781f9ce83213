using System.Globalization;
using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Replication;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Groups;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Sharing;

/// <summary>Resolves share group settings from the group's overrides and the broker defaults. Not cached, so changes take effect immediately.</summary>
internal sealed class ShareGroupSettings(MetadataCache metadata, DynamicBrokerConfig config)
{
    public SharePartitionSettings Of(string groupId)
    {
        var own = GroupOverrides(groupId);
        var broker = config.Current;
        return new SharePartitionSettings(
            Int(own, broker, "share.partition.max.record.locks") ?? broker.GetInt("group.share.partition.max.record.locks"),
            Int(own, broker, "share.delivery.count.limit") ?? broker.GetInt("group.share.delivery.count.limit"),
            Int(own, broker, "share.record.lock.duration.ms") ?? broker.GetInt("group.share.record.lock.duration.ms"),
            !own.TryGetValue("share.renew.acknowledge.enable", out var renew) || !renew.Trim().Equals("false", StringComparison.OrdinalIgnoreCase)
        )
        {
            HasDeadLetterQueue = DeadLetterQueueConfig.TopicOf(metadata.Image, groupId) is not null,
        };
    }

    public FetchIsolation IsolationOf(string groupId) =>
        GroupOverrides(groupId).TryGetValue("share.isolation.level", out var level) && level.Trim().Equals("read_committed", StringComparison.OrdinalIgnoreCase)
            ? FetchIsolation.TransactionCommitted
            : FetchIsolation.HighWatermark;

    /// <summary>Returns the group's initial offset for a partition according to share.auto.offset.reset: latest, earliest or by duration.</summary>
    /// <exception cref="KafkaException">OFFSET_NOT_AVAILABLE: no record is within the duration.</exception>
    public async Task<long> ResetOffsetAsync(string groupId, Partition partition, ReplicaManager replicas, DateTimeOffset now)
    {
        var log = partition.Log;
        var strategy = GroupOverrides(groupId).GetValueOrDefault("share.auto.offset.reset", "latest").Trim();
        if (strategy.Equals("earliest", StringComparison.OrdinalIgnoreCase))
            return log.LogStartOffset;
        if (IsoDuration.OfResetStrategy(strategy) is not { } duration)
            return log.HighWatermark;
        var since = IsoDuration.Before(now, duration);
        return (await replicas.FindByTimestampAsync(partition, since, timeoutMs: 0, CancellationToken.None))?.Offset
            ?? throw new KafkaException(ErrorCode.OffsetNotAvailable, $"Offset for timestamp {since} not found for topic partition: {log.TopicPartition}");
    }

    private IReadOnlyDictionary<string, string> GroupOverrides(string groupId) =>
        metadata.Image.Configs.ConfigsOf(new ConfigResource(ConfigResourceType.Group, groupId));

    private static int? Int(IReadOnlyDictionary<string, string> own, BrokerConfig broker, string key) =>
        own.TryGetValue(key, out var value) && int.TryParse(value, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)
            ? GroupConfig.Clamp(broker, key, number)
            : null;
}
