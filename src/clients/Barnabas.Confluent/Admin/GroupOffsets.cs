namespace Confluent.Kafka.Admin;

/// <summary>Options for reading offsets of groups.</summary>
public class ListConsumerGroupOffsetsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Whether to wait for pending transactional offset commits.</summary>
    public bool RequireStableOffsets { get; set; }
}

/// <summary>The committed offsets of a group.</summary>
public class ListConsumerGroupOffsetsResult
{
    /// <summary>The group.</summary>
    public string Group { get; set; }

    /// <summary>The offset and error of each partition.</summary>
    public List<TopicPartitionOffsetError> Partitions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{Group} [ {Describe.List(Partitions)} ]";
}

/// <summary>A group's committed offsets and errors in a partially failed request.</summary>
public class ListConsumerGroupOffsetsReport
{
    /// <summary>The group.</summary>
    public string Group { get; set; }

    /// <summary>The offset and error of each partition.</summary>
    public List<TopicPartitionOffsetError> Partitions { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{Group} [ {Describe.List(Partitions)} ] {(Error?.IsError == true ? Error : null)}";
}

/// <summary>Some committed offsets could not be listed.</summary>
public class ListConsumerGroupOffsetsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public ListConsumerGroupOffsetsException(List<ListConsumerGroupOffsetsReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.Group))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<ListConsumerGroupOffsetsReport> Results { get; }
}

/// <summary>Options for setting offsets of groups.</summary>
public class AlterConsumerGroupOffsetsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }
}

/// <summary>The result of altering a group's offsets.</summary>
public class AlterConsumerGroupOffsetsResult
{
    /// <summary>The group.</summary>
    public string Group { get; set; }

    /// <summary>The offset and error of each partition.</summary>
    public List<TopicPartitionOffsetError> Partitions { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{Group} [ {Describe.List(Partitions)} ]";
}

/// <summary>A group's altered offsets and errors in a partially failed request.</summary>
public class AlterConsumerGroupOffsetsReport
{
    /// <summary>The group.</summary>
    public string Group { get; set; }

    /// <summary>The offset and error of each partition.</summary>
    public List<TopicPartitionOffsetError> Partitions { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{Group} [ {Describe.List(Partitions)} ] {(Error?.IsError == true ? Error : null)}";
}

/// <summary>Some offsets could not be altered.</summary>
public class AlterConsumerGroupOffsetsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public AlterConsumerGroupOffsetsException(List<AlterConsumerGroupOffsetsReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.Group))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<AlterConsumerGroupOffsetsReport> Results { get; }
}

/// <summary>Options for deleting offsets of a group.</summary>
public class DeleteConsumerGroupOffsetsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The broker-side timeout, or null to use the request timeout.</summary>
    public TimeSpan? OperationTimeout { get; set; }
}

/// <summary>Partitions whose offsets were deleted.</summary>
public class DeleteConsumerGroupOffsetsResult
{
    /// <summary>The group.</summary>
    public string Group { get; set; }

    /// <summary>The partitions.</summary>
    public List<TopicPartition> Partitions { get; set; }
}

/// <summary>The result of deleting a group's offsets.</summary>
public class DeleteConsumerGroupOffsetsReport
{
    /// <summary>The group.</summary>
    public string Group { get; set; }

    /// <summary>The offset and error of each partition.</summary>
    public List<TopicPartitionOffsetError> Partitions { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Some offsets were not deleted.</summary>
public class DeleteConsumerGroupOffsetsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DeleteConsumerGroupOffsetsException(DeleteConsumerGroupOffsetsReport result)
        : base(new Error(ErrorCode.Local_Partial, Text(result))) => Result = result;

    /// <summary>The detailed results of the request.</summary>
    public DeleteConsumerGroupOffsetsReport Result { get; }

    private static string Text(DeleteConsumerGroupOffsetsReport result) =>
        result.Error?.IsError == true
            ? $"{result.Group}: {result.Error.Reason}"
            : Failures.Describe(result.Partitions ?? [], partition => partition.Error, partition => partition.TopicPartition);
}
