namespace Confluent.Kafka;

/// <summary>Brokers and topics of a cluster, as one broker knows them.</summary>
public class Metadata
{
    /// <summary>Creates a metadata result.</summary>
    public Metadata(List<BrokerMetadata> brokers, List<TopicMetadata> topics, int originatingBrokerId, string originatingBrokerName)
    {
        Brokers = brokers;
        Topics = topics;
        OriginatingBrokerId = originatingBrokerId;
        OriginatingBrokerName = originatingBrokerName;
    }

    /// <summary>The brokers.</summary>
    public List<BrokerMetadata> Brokers { get; }

    /// <summary>The topics.</summary>
    public List<TopicMetadata> Topics { get; }

    /// <summary>The id of the broker that returned the metadata.</summary>
    public int OriginatingBrokerId { get; }

    /// <summary>The broker that returned the metadata, as <c>host:port/id</c>.</summary>
    public string OriginatingBrokerName { get; }

    /// <summary>Returns a JSON representation.</summary>
    public override string ToString() =>
        $"{{ \"OriginatingBrokerId\": {OriginatingBrokerId}, \"OriginatingBrokerName\": {Describe.Quoted(OriginatingBrokerName)}, "
        + $"\"Brokers\": [ {Describe.List(Brokers)} ], \"Topics\": [ {Describe.List(Topics)} ] }}";
}

/// <summary>A broker.</summary>
public class BrokerMetadata
{
    /// <summary>A broker.</summary>
    public BrokerMetadata(int brokerId, string host, int port)
    {
        BrokerId = brokerId;
        Host = host;
        Port = port;
    }

    /// <summary>The id.</summary>
    public int BrokerId { get; }

    /// <summary>The host.</summary>
    public string Host { get; }

    /// <summary>The port.</summary>
    public int Port { get; }

    /// <summary>Returns a JSON representation.</summary>
    public override string ToString() => $"{{ \"BrokerId\": {BrokerId}, \"Host\": {Describe.Quoted(Host)}, \"Port\": {Port} }}";
}

/// <summary>A topic.</summary>
public class TopicMetadata
{
    /// <summary>A topic.</summary>
    public TopicMetadata(string topic, List<PartitionMetadata> partitions, Error error)
    {
        Topic = topic;
        Partitions = partitions;
        Error = error;
    }

    /// <summary>The name.</summary>
    public string Topic { get; }

    /// <summary>The partitions.</summary>
    public List<PartitionMetadata> Partitions { get; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; }

    /// <summary>Returns a JSON representation.</summary>
    public override string ToString() =>
        $"{{ \"Topic\": {Describe.Quoted(Topic)}, \"Partitions\": [ {Describe.List(Partitions)} ], \"Error\": \"{Error.Code}\" }}";
}

/// <summary>A partition.</summary>
public class PartitionMetadata
{
    /// <summary>A partition.</summary>
    public PartitionMetadata(int partitionId, int leader, int[] replicas, int[] inSyncReplicas, Error error)
    {
        PartitionId = partitionId;
        Leader = leader;
        Replicas = replicas;
        InSyncReplicas = inSyncReplicas;
        Error = error;
    }

    /// <summary>The partition index.</summary>
    public int PartitionId { get; }

    /// <summary>The id of its leader, -1 if absent.</summary>
    public int Leader { get; }

    /// <summary>The ids of its replicas.</summary>
    public int[] Replicas { get; }

    /// <summary>The ids of the in-sync replicas.</summary>
    public int[] InSyncReplicas { get; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; }

    /// <summary>Returns a JSON representation.</summary>
    public override string ToString() =>
        $"{{ \"PartitionId\": {PartitionId}, \"Leader\": {Leader}, \"Replicas\": [ {Describe.List(Replicas)} ], "
        + $"\"InSyncReplicas\": [ {Describe.List(InSyncReplicas)} ], \"Error\": \"{Error.Code}\" }}";
}
