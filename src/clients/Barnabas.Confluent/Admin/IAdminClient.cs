using Confluent.Kafka.Admin;

namespace Confluent.Kafka;

/// <summary>Manages a cluster. Thread-safe. A call that fails as a whole throws a <see cref="KafkaException"/>.</summary>
public interface IAdminClient : IClient
{
    /// <summary>Gets metadata for the brokers and one topic.</summary>
    /// <exception cref="KafkaException">No broker responded in time.</exception>
    Metadata GetMetadata(string topic, TimeSpan timeout);

    /// <summary>Gets metadata for the brokers and all topics.</summary>
    /// <exception cref="KafkaException">No broker responded in time.</exception>
    Metadata GetMetadata(TimeSpan timeout);

    /// <summary>Describes a group. Returns null if it does not exist.</summary>
    /// <exception cref="KafkaException">No broker responded in time.</exception>
    GroupInfo ListGroup(string group, TimeSpan timeout);

    /// <summary>Describes all groups.</summary>
    /// <exception cref="KafkaException">No broker responded in time.</exception>
    List<GroupInfo> ListGroups(TimeSpan timeout);

    /// <summary>Creates topics.</summary>
    /// <exception cref="CreateTopicsException">Some were not created.</exception>
    Task CreateTopicsAsync(IEnumerable<TopicSpecification> topics, CreateTopicsOptions options = null);

    /// <summary>Deletes topics.</summary>
    /// <exception cref="DeleteTopicsException">Some were not deleted.</exception>
    Task DeleteTopicsAsync(IEnumerable<string> topics, DeleteTopicsOptions options = null);

    /// <summary>Adds partitions to topics.</summary>
    /// <exception cref="CreatePartitionsException">The request failed for some topics.</exception>
    Task CreatePartitionsAsync(IEnumerable<PartitionsSpecification> partitionsSpecifications, CreatePartitionsOptions options = null);

    /// <summary>Deletes the messages before offsets; <see cref="Offset.End"/> deletes all.</summary>
    /// <exception cref="DeleteRecordsException">Some were not deleted.</exception>
    Task<List<DeleteRecordsResult>> DeleteRecordsAsync(IEnumerable<TopicPartitionOffset> topicPartitionOffsets, DeleteRecordsOptions options = null);

    /// <summary>Replaces configurations. Omitted keys revert to their defaults.</summary>
    /// <exception cref="AlterConfigsException">Some were not replaced.</exception>
    Task AlterConfigsAsync(Dictionary<ConfigResource, List<ConfigEntry>> configs, AlterConfigsOptions options = null);

    /// <summary>Alters configurations. Omitted keys are unchanged.</summary>
    /// <exception cref="IncrementalAlterConfigsException">Some were not changed.</exception>
    Task<List<IncrementalAlterConfigsResult>> IncrementalAlterConfigsAsync(
        Dictionary<ConfigResource, List<ConfigEntry>> configs,
        IncrementalAlterConfigsOptions options = null
    );

    /// <summary>Reads configurations.</summary>
    /// <exception cref="DescribeConfigsException">Some could not be read.</exception>
    Task<List<DescribeConfigsResult>> DescribeConfigsAsync(IEnumerable<ConfigResource> resources, DescribeConfigsOptions options = null);

    /// <summary>Creates access control entries.</summary>
    /// <exception cref="CreateAclsException">Some were not created.</exception>
    Task CreateAclsAsync(IEnumerable<AclBinding> aclBindings, CreateAclsOptions options = null);

    /// <summary>Lists access control entries.</summary>
    /// <exception cref="DescribeAclsException">They could not be listed.</exception>
    Task<DescribeAclsResult> DescribeAclsAsync(AclBindingFilter aclBindingFilter, DescribeAclsOptions options = null);

    /// <summary>Deletes access control entries.</summary>
    /// <exception cref="DeleteAclsException">Some were not deleted.</exception>
    Task<List<DeleteAclsResult>> DeleteAclsAsync(IEnumerable<AclBindingFilter> aclBindingFilters, DeleteAclsOptions options = null);

    /// <summary>Deletes groups without members, with their offsets.</summary>
    /// <exception cref="DeleteGroupsException">Some were not deleted.</exception>
    Task DeleteGroupsAsync(IList<string> groups, DeleteGroupsOptions options = null);

    /// <summary>Lists groups of consumers.</summary>
    /// <exception cref="ListConsumerGroupsException">Some brokers did not respond.</exception>
    Task<ListConsumerGroupsResult> ListConsumerGroupsAsync(ListConsumerGroupsOptions options = null);

    /// <summary>Describes groups with their members.</summary>
    /// <exception cref="DescribeConsumerGroupsException">Some could not be described.</exception>
    Task<DescribeConsumerGroupsResult> DescribeConsumerGroupsAsync(IEnumerable<string> groups, DescribeConsumerGroupsOptions options = null);

    /// <summary>Lists a group's committed offsets.</summary>
    /// <exception cref="ListConsumerGroupOffsetsException">Some offsets could not be read.</exception>
    Task<List<ListConsumerGroupOffsetsResult>> ListConsumerGroupOffsetsAsync(
        IEnumerable<ConsumerGroupTopicPartitions> groupPartitions,
        ListConsumerGroupOffsetsOptions options = null
    );

    /// <summary>Sets the committed offsets of an empty group.</summary>
    /// <exception cref="AlterConsumerGroupOffsetsException">Some offsets were not set.</exception>
    Task<List<AlterConsumerGroupOffsetsResult>> AlterConsumerGroupOffsetsAsync(
        IEnumerable<ConsumerGroupTopicPartitionOffsets> groupPartitions,
        AlterConsumerGroupOffsetsOptions options = null
    );

    /// <summary>Deletes a group's committed offsets for partitions that it is not consuming.</summary>
    /// <exception cref="DeleteConsumerGroupOffsetsException">Some offsets were not deleted.</exception>
    Task<DeleteConsumerGroupOffsetsResult> DeleteConsumerGroupOffsetsAsync(
        string group,
        IEnumerable<TopicPartition> partitions,
        DeleteConsumerGroupOffsetsOptions options = null
    );

    /// <summary>Describes the SCRAM credentials of the given users, or of all users if none is given.</summary>
    /// <exception cref="DescribeUserScramCredentialsException">Some users could not be described.</exception>
    Task<DescribeUserScramCredentialsResult> DescribeUserScramCredentialsAsync(IEnumerable<string> users, DescribeUserScramCredentialsOptions options = null);

    /// <summary>Sets and removes credentials of users.</summary>
    /// <exception cref="AlterUserScramCredentialsException">Some were not changed.</exception>
    Task AlterUserScramCredentialsAsync(IEnumerable<UserScramCredentialAlteration> alterations, AlterUserScramCredentialsOptions options = null);
}

/// <summary>Extension methods for admin clients.</summary>
public static class IAdminClientExtensions
{
    /// <summary>Describes the cluster.</summary>
    public static Task<DescribeClusterResult> DescribeClusterAsync(this IAdminClient adminClient, DescribeClusterOptions options = null) =>
        AsAdminClient(adminClient).DescribeClusterAsync(options);

    /// <summary>Describes topics with their partitions.</summary>
    public static Task<DescribeTopicsResult> DescribeTopicsAsync(
        this IAdminClient adminClient,
        TopicCollection topicCollection,
        DescribeTopicsOptions options = null
    ) => AsAdminClient(adminClient).DescribeTopicsAsync(topicCollection, options);

    /// <summary>Finds offsets of partitions.</summary>
    public static Task<ListOffsetsResult> ListOffsetsAsync(
        this IAdminClient adminClient,
        IEnumerable<TopicPartitionOffsetSpec> topicPartitionOffsets,
        ListOffsetsOptions options = null
    ) => AsAdminClient(adminClient).ListOffsetsAsync(topicPartitionOffsets, options);

    /// <summary>Elects leaders for the given partitions, or for all partitions if none is given.</summary>
    public static Task<ElectLeadersResult> ElectLeadersAsync(
        this IAdminClient adminClient,
        ElectionType electionType,
        IEnumerable<TopicPartition> partitions = null,
        ElectLeadersOptions options = null
    ) => AsAdminClient(adminClient).ElectLeadersAsync(electionType, partitions, options);

    private static AdminClient AsAdminClient(IAdminClient client) =>
        client as AdminClient
        ?? throw new NotSupportedException($"{client.GetType()} does not support this call, because it was not created by an AdminClientBuilder.");
}
