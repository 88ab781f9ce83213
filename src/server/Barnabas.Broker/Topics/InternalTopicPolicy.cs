using Barnabas.Broker.Cache;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Determines the replication settings of one internal topic. Settings that are not in the configuration file grow with the number of brokers, up to
/// Kafka's defaults. Performs no I/O.
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="Prefix">The prefix of its settings.</param>
/// <param name="HasMinIsr">Whether it has its own min.insync.replicas.</param>
internal sealed record InternalTopicPolicy(string Topic, string Prefix, bool HasMinIsr)
{
    public static readonly InternalTopicPolicy Offsets = new(TopicNames.ConsumerOffsets, "offsets.topic", HasMinIsr: false);
    public static readonly InternalTopicPolicy Transactions = new(TopicNames.TransactionState, "transaction.state.log", HasMinIsr: true);
    public static readonly InternalTopicPolicy Shares = new(TopicNames.ShareGroupState, "share.coordinator.state.topic", HasMinIsr: true);
    public static readonly InternalTopicPolicy RemoteLog = new(RemoteLogRecords.Topic, "rlmm.config.remote.log.metadata.topic", HasMinIsr: true);
    public static readonly IReadOnlyList<InternalTopicPolicy> All = [Offsets, Transactions, Shares, RemoteLog];

    public string FactorKey => Prefix + ".replication.factor";

    public string MinIsrKey => Prefix + ".min.isr";

    /// <summary>The brokers that can take new replicas, by id.</summary>
    public static List<BrokerRegistration> UsableBrokers(MetadataImage image) =>
        [.. image.Cluster.Brokers.Values.Where(broker => broker is { Fenced: false, InControlledShutdown: false, IsCordoned: false })];

    /// <summary>Returns the value of a replication setting for a topic that is created now, or null if the key is not one.</summary>
    public static int? ValueOf(string key, BrokerConfig config, MetadataImage image)
    {
        if (All.FirstOrDefault(one => key.StartsWith(one.Prefix, StringComparison.Ordinal)) is not { } policy)
            return null;
        var factor = policy.InitialFactor(config, image);
        return key == policy.FactorKey ? factor
            : key == policy.MinIsrKey ? policy.MinIsr(config, factor)
            : null;
    }

    /// <summary>Returns the replication factor of a new topic. It counts fenced brokers, which may be starting, but not those that are shutting down.</summary>
    public int InitialFactor(BrokerConfig config, MetadataImage image) =>
        ReplicationFactor(config, image.Cluster.Brokers.Values.Count(broker => !broker.IsCordoned && (broker.Fenced || !broker.InControlledShutdown)));

    public int ReplicationFactor(BrokerConfig config, int brokers) =>
        !config.IsSet(FactorKey) ? Math.Clamp(brokers, 1, config.GetInt(FactorKey)) : config.GetInt(FactorKey);

    /// <summary>Returns the topic's min.insync.replicas. If the value is chosen automatically, it is low enough to tolerate one failed replica.</summary>
    public int MinIsr(BrokerConfig config, int replicationFactor) =>
        !config.IsSet(MinIsrKey) ? Math.Clamp(replicationFactor - 1, 1, config.GetInt(MinIsrKey)) : config.GetInt(MinIsrKey);
}
