namespace Confluent.Kafka.Admin;

/// <summary>Options for deleting records.</summary>
public class DeleteRecordsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The broker-side timeout, or null to use the request timeout.</summary>
    public TimeSpan? OperationTimeout { get; set; }
}

/// <summary>A partition's new start offset after records were deleted.</summary>
public class DeleteRecordsResult
{
    /// <summary>The topic.</summary>
    public string Topic { get; set; }

    /// <summary>The partition.</summary>
    public Partition Partition { get; set; }

    /// <summary>The first offset.</summary>
    public Offset Offset { get; set; }
}

/// <summary>The result of deleting records from one partition.</summary>
public class DeleteRecordsReport
{
    /// <summary>The topic.</summary>
    public string Topic { get; set; }

    /// <summary>The partition.</summary>
    public Partition Partition { get; set; }

    /// <summary>The first offset.</summary>
    public Offset Offset { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Records of some partitions were not deleted.</summary>
public class DeleteRecordsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DeleteRecordsException(List<DeleteRecordsReport> results)
        : base(
            new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => new TopicPartition(result.Topic, result.Partition)))
        ) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<DeleteRecordsReport> Results { get; }
}

/// <summary>Options for electing leaders.</summary>
public class ElectLeadersOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The broker-side timeout, or null to use the request timeout.</summary>
    public TimeSpan? OperationTimeout { get; set; }
}

/// <summary>The result of electing leaders.</summary>
public class ElectLeadersResult
{
    /// <summary>The partitions and their errors.</summary>
    public List<TopicPartitionError> TopicPartitions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"TopicPartitions\": [{Describe.List(TopicPartitions)}]}}";
}

/// <summary>The election results of a partially failed request.</summary>
public class ElectLeadersReport
{
    /// <summary>The partitions and their errors.</summary>
    public List<TopicPartitionError> TopicPartitions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"TopicPartitions\": [{Describe.List(TopicPartitions)}]}}";
}

/// <summary>Some leaders were not elected.</summary>
public class ElectLeadersException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public ElectLeadersException(ElectLeadersReport report)
        : base(
            new Error(ErrorCode.Local_Partial, Failures.Describe(report.TopicPartitions, partition => partition.Error, partition => partition.TopicPartition))
        ) => Results = report;

    /// <summary>The detailed results of the request.</summary>
    public ElectLeadersReport Results { get; }
}
