namespace Confluent.Kafka.Admin;

/// <summary>Options for deleting groups.</summary>
public class DeleteGroupsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The broker-side timeout, or null to use the request timeout.</summary>
    public TimeSpan? OperationTimeout { get; set; }
}

/// <summary>The result of deleting one group.</summary>
public class DeleteGroupReport
{
    /// <summary>The name.</summary>
    public string Group { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Some groups were not deleted.</summary>
public class DeleteGroupsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DeleteGroupsException(List<DeleteGroupReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.Group))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<DeleteGroupReport> Results { get; }
}

/// <summary>An entry in the result of listing groups.</summary>
public class ConsumerGroupListing
{
    /// <summary>The name.</summary>
    public string GroupId { get; set; }

    /// <summary>Whether the group only stores offsets and has never had members.</summary>
    public bool IsSimpleConsumerGroup { get; set; }

    /// <summary>The group state.</summary>
    public ConsumerGroupState State { get; set; }

    /// <summary>The group type.</summary>
    public ConsumerGroupType Type { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{GroupId}, State = {State}, Type = {Type}, IsSimpleConsumerGroup = {IsSimpleConsumerGroup}";
}

/// <summary>Options for listing groups.</summary>
public class ListConsumerGroupsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The group states to include, or null for all.</summary>
    public IEnumerable<ConsumerGroupState> MatchStates { get; set; }

    /// <summary>The group types to include, or null for all.</summary>
    public IEnumerable<ConsumerGroupType> MatchTypes { get; set; }
}

/// <summary>The result of listing groups.</summary>
public class ListConsumerGroupsResult
{
    /// <summary>The groups.</summary>
    public List<ConsumerGroupListing> Valid { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"Groups: {Describe.List(Valid)}";
}

/// <summary>The groups and errors of a partially failed request.</summary>
public class ListConsumerGroupsReport
{
    /// <summary>The groups.</summary>
    public List<ConsumerGroupListing> Valid { get; set; }

    /// <summary>The errors of the brokers that failed to list their groups.</summary>
    public List<Error> Errors { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"Groups: {Describe.List(Valid)}; errors: {Describe.List(Errors)}";
}

/// <summary>Some brokers did not list their groups.</summary>
public class ListConsumerGroupsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public ListConsumerGroupsException(ListConsumerGroupsReport report)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(report.Errors, error => error, _ => "Listing groups"))) => Results = report;

    /// <summary>The detailed results of the request.</summary>
    public ListConsumerGroupsReport Results { get; }
}

/// <summary>Partitions of a member.</summary>
public class MemberAssignment
{
    /// <summary>The partitions.</summary>
    public List<TopicPartition> TopicPartitions { get; set; }
}

/// <summary>A member of a group.</summary>
public class MemberDescription
{
    /// <summary>Its <c>client.id</c>.</summary>
    public string ClientId { get; set; }

    /// <summary>Its <c>group.instance.id</c>; null if absent.</summary>
    public string GroupInstanceId { get; set; }

    /// <summary>The member id.</summary>
    public string ConsumerId { get; set; }

    /// <summary>The member's host.</summary>
    public string Host { get; set; }

    /// <summary>The current assignment.</summary>
    public MemberAssignment Assignment { get; set; }

    /// <summary>The target assignment, or null for classic groups.</summary>
    public MemberAssignment TargetAssignment { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() =>
        $"{{\"ClientId\": {Describe.Quoted(ClientId)}, \"GroupInstanceId\": {Describe.Quoted(GroupInstanceId)}, \"ConsumerId\": {Describe.Quoted(ConsumerId)}, "
        + $"\"Host\": {Describe.Quoted(Host)}, \"Assignment\": [{Describe.QuotedList(Assignment?.TopicPartitions)}]}}";
}

/// <summary>A group with its members.</summary>
public class ConsumerGroupDescription
{
    /// <summary>The name.</summary>
    public string GroupId { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Whether the group only stores offsets and has never had members.</summary>
    public bool IsSimpleConsumerGroup { get; set; }

    /// <summary>The name of the partition assignor.</summary>
    public string PartitionAssignor { get; set; }

    /// <summary>The group state.</summary>
    public ConsumerGroupState State { get; set; }

    /// <summary>The group type.</summary>
    public ConsumerGroupType GroupType { get; set; }

    /// <summary>The group coordinator.</summary>
    public Node Coordinator { get; set; }

    /// <summary>The group members.</summary>
    public List<MemberDescription> Members { get; set; }

    /// <summary>The authorized operations, or null if not requested.</summary>
    public List<AclOperation> AuthorizedOperations { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() =>
        $"{{\"GroupId\": {Describe.Quoted(GroupId)}, \"Error\": \"{Error.Code}\", \"IsSimpleConsumerGroup\": {Describe.Boolean(IsSimpleConsumerGroup)}, "
        + $"\"PartitionAssignor\": {Describe.Quoted(PartitionAssignor)}, \"State\": \"{State}\", \"GroupType\": \"{GroupType}\", "
        + $"\"Coordinator\": {Coordinator?.ToString() ?? "null"}, "
        + $"\"Members\": [{Describe.List(Members)}], \"AuthorizedOperations\": [{Describe.QuotedList(AuthorizedOperations)}]}}";
}

/// <summary>Options for describing groups.</summary>
public class DescribeConsumerGroupsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Whether to include authorized operations in the result.</summary>
    public bool IncludeAuthorizedOperations { get; set; }
}

/// <summary>Groups with their members.</summary>
public class DescribeConsumerGroupsResult
{
    /// <summary>The groups.</summary>
    public List<ConsumerGroupDescription> ConsumerGroupDescriptions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"Groups: {Describe.List(ConsumerGroupDescriptions)}";
}

/// <summary>The group descriptions of a partially failed request.</summary>
public class DescribeConsumerGroupsReport
{
    /// <summary>The groups.</summary>
    public List<ConsumerGroupDescription> ConsumerGroupDescriptions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"Groups: {Describe.List(ConsumerGroupDescriptions)}";
}

/// <summary>Some groups could not be described.</summary>
public class DescribeConsumerGroupsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DescribeConsumerGroupsException(DescribeConsumerGroupsReport results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results.ConsumerGroupDescriptions, group => group.Error, group => group.GroupId))) =>
        Results = results;

    /// <summary>The detailed results of the request.</summary>
    public DescribeConsumerGroupsReport Results { get; }
}
