namespace Confluent.Kafka;

/// <summary>A group and its members, as reported by the coordinator.</summary>
public class GroupInfo
{
    /// <summary>A group.</summary>
    public GroupInfo(BrokerMetadata broker, string group, Error error, string state, string protocolType, string protocol, List<GroupMemberInfo> members)
    {
        Broker = broker;
        Group = group;
        Error = error;
        State = state;
        ProtocolType = protocolType;
        Protocol = protocol;
        Members = members;
    }

    /// <summary>The group coordinator.</summary>
    public BrokerMetadata Broker { get; }

    /// <summary>The name.</summary>
    public string Group { get; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; }

    /// <summary>The group state.</summary>
    public string State { get; }

    /// <summary>The protocol type, such as <c>consumer</c> or <c>connect</c>.</summary>
    public string ProtocolType { get; }

    /// <summary>The selected assignor.</summary>
    public string Protocol { get; }

    /// <summary>The group members.</summary>
    public List<GroupMemberInfo> Members { get; }
}

/// <summary>A member of a group.</summary>
public class GroupMemberInfo
{
    /// <summary>A member.</summary>
    public GroupMemberInfo(string memberId, string clientId, string clientHost, byte[] memberMetadata, byte[] memberAssignment)
    {
        MemberId = memberId;
        ClientId = clientId;
        ClientHost = clientHost;
        MemberMetadata = memberMetadata;
        MemberAssignment = memberAssignment;
    }

    /// <summary>The member id.</summary>
    public string MemberId { get; }

    /// <summary>Its <c>client.id</c>.</summary>
    public string ClientId { get; }

    /// <summary>The member's host.</summary>
    public string ClientHost { get; }

    /// <summary>The member's raw, protocol-specific metadata.</summary>
    public byte[] MemberMetadata { get; }

    /// <summary>The member's raw, protocol-specific assignment.</summary>
    public byte[] MemberAssignment { get; }
}

/// <summary>A consumer group and a list of partitions.</summary>
public class ConsumerGroupTopicPartitions
{
    /// <summary>Creates an instance. A null list selects all partitions with committed offsets.</summary>
    public ConsumerGroupTopicPartitions(string group, List<TopicPartition> topicPartitions)
    {
        Group = group;
        TopicPartitions = topicPartitions;
    }

    /// <summary>The group.</summary>
    public string Group { get; }

    /// <summary>The partitions.</summary>
    public List<TopicPartition> TopicPartitions { get; }

    /// <summary>The group and its partitions.</summary>
    public override string ToString() => $"{Group} [{Describe.List(TopicPartitions)}]";
}

/// <summary>Offsets for a group.</summary>
public class ConsumerGroupTopicPartitionOffsets
{
    /// <summary>Offsets for a group.</summary>
    public ConsumerGroupTopicPartitionOffsets(string group, List<TopicPartitionOffset> topicPartitionOffsets)
    {
        Group = group;
        TopicPartitionOffsets = topicPartitionOffsets;
    }

    /// <summary>The group.</summary>
    public string Group { get; }

    /// <summary>The offsets.</summary>
    public List<TopicPartitionOffset> TopicPartitionOffsets { get; }

    /// <summary>The group and the offsets.</summary>
    public override string ToString() => $"{Group} [{Describe.List(TopicPartitionOffsets)}]";
}
