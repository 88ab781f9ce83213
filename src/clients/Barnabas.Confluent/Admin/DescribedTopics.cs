namespace Confluent.Kafka.Admin;

/// <summary>A topic with its partitions.</summary>
public class TopicDescription
{
    /// <summary>The name.</summary>
    public string Name { get; set; }

    /// <summary>The id.</summary>
    public Uuid TopicId { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Whether this is an internal topic.</summary>
    public bool IsInternal { get; set; }

    /// <summary>The partitions.</summary>
    public List<TopicPartitionInfo> Partitions { get; set; }

    /// <summary>The authorized operations, or null if not requested.</summary>
    public List<AclOperation> AuthorizedOperations { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() =>
        $"{{\"Name\": {Describe.Quoted(Name)}, \"TopicId\": {Describe.Quoted(TopicId)}, \"Error\": \"{Error.Code}\", "
        + $"\"IsInternal\": {Describe.Boolean(IsInternal)}, \"Partitions\": [{Describe.List(Partitions)}], \"AuthorizedOperations\": "
        + $"[{Describe.QuotedList(AuthorizedOperations)}]}}";
}

/// <summary>Options for describing topics.</summary>
public class DescribeTopicsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Whether to include authorized operations in the result.</summary>
    public bool IncludeAuthorizedOperations { get; set; }
}

/// <summary>Topics with their partitions.</summary>
public class DescribeTopicsResult
{
    /// <summary>The topics.</summary>
    public List<TopicDescription> TopicDescriptions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"TopicDescriptions\": [{Describe.List(TopicDescriptions)}]}}";
}

/// <summary>The topic descriptions of a partially failed request.</summary>
public class DescribeTopicsReport
{
    /// <summary>The topics.</summary>
    public List<TopicDescription> TopicDescriptions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"TopicDescriptions\": [{Describe.List(TopicDescriptions)}]}}";
}

/// <summary>Some topics could not be described.</summary>
public class DescribeTopicsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DescribeTopicsException(DescribeTopicsReport results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results.TopicDescriptions, topic => topic.Error, topic => topic.Name))) =>
        Results = results;

    /// <summary>The detailed results of the request.</summary>
    public DescribeTopicsReport Results { get; }
}

/// <summary>Options for describing the cluster.</summary>
public class DescribeClusterOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Whether to include authorized operations in the result.</summary>
    public bool IncludeAuthorizedOperations { get; set; }
}

/// <summary>The brokers of a cluster.</summary>
public class DescribeClusterResult
{
    /// <summary>The id.</summary>
    public string ClusterId { get; set; }

    /// <summary>The controller.</summary>
    public Node Controller { get; set; }

    /// <summary>The brokers.</summary>
    public List<Node> Nodes { get; set; }

    /// <summary>The authorized operations, or null if not requested.</summary>
    public List<AclOperation> AuthorizedOperations { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() =>
        $"{{\"ClusterId\": {Describe.Quoted(ClusterId)}, \"Controller\": {Controller?.ToString() ?? "null"}, \"Nodes\": [{Describe.List(Nodes)}], "
        + $"\"AuthorizedOperations\": [{Describe.QuotedList(AuthorizedOperations)}]}}";
}
