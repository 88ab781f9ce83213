namespace Confluent.Kafka.Admin;

/// <summary>A topic to create.</summary>
public class TopicSpecification
{
    /// <summary>The name.</summary>
    public string Name { get; set; }

    /// <summary>The partition count, or -1 for the cluster default.</summary>
    public int NumPartitions { get; set; } = -1;

    /// <summary>The replication factor, or -1 for the cluster default.</summary>
    public short ReplicationFactor { get; set; } = -1;

    /// <summary>A manual replica assignment (broker ids by partition). Replaces the partition count and replication factor.</summary>
    public Dictionary<int, List<int>> ReplicasAssignments { get; set; }

    /// <summary>Topic-level config overrides.</summary>
    public Dictionary<string, string> Configs { get; set; }
}

/// <summary>Options for creating topics.</summary>
public class CreateTopicsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The broker-side timeout, or null to use the request timeout.</summary>
    public TimeSpan? OperationTimeout { get; set; }

    /// <summary>Whether to validate the request without applying it.</summary>
    public bool ValidateOnly { get; set; }
}

/// <summary>The result of creating one topic.</summary>
public class CreateTopicReport
{
    /// <summary>The name.</summary>
    public string Topic { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Some topics were not created.</summary>
public class CreateTopicsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public CreateTopicsException(List<CreateTopicReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.Topic))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<CreateTopicReport> Results { get; }
}

/// <summary>Options for deleting topics.</summary>
public class DeleteTopicsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The broker-side timeout, or null to use the request timeout.</summary>
    public TimeSpan? OperationTimeout { get; set; }
}

/// <summary>The result of deleting one topic.</summary>
public class DeleteTopicReport
{
    /// <summary>The name.</summary>
    public string Topic { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Some topics were not deleted.</summary>
public class DeleteTopicsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DeleteTopicsException(List<DeleteTopicReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.Topic))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<DeleteTopicReport> Results { get; }
}

/// <summary>A request to increase a topic's partition count.</summary>
public class PartitionsSpecification
{
    /// <summary>The name.</summary>
    public string Topic { get; set; }

    /// <summary>The new total, including existing partitions.</summary>
    public int IncreaseTo { get; set; }

    /// <summary>The broker ids for each new partition, or null to let the cluster choose.</summary>
    public List<List<int>> ReplicaAssignments { get; set; }
}

/// <summary>Options for adding partitions.</summary>
public class CreatePartitionsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The broker-side timeout, or null to use the request timeout.</summary>
    public TimeSpan? OperationTimeout { get; set; }

    /// <summary>Whether to validate the request without applying it.</summary>
    public bool ValidateOnly { get; set; }
}

/// <summary>The result of adding partitions to one topic.</summary>
public class CreatePartitionsReport
{
    /// <summary>The name.</summary>
    public string Topic { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Partitions could not be added to some topics.</summary>
public class CreatePartitionsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public CreatePartitionsException(List<CreatePartitionsReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.Topic))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<CreatePartitionsReport> Results { get; }
}
