namespace Confluent.Kafka;

/// <summary>An operation failed for some partitions.</summary>
public class TopicPartitionException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public TopicPartitionException(List<TopicPartitionError> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.TopicPartition))) => Results = results;

    /// <summary>The outcome for each partition.</summary>
    public List<TopicPartitionError> Results { get; }
}

/// <summary>An offset operation failed for some partitions.</summary>
public class TopicPartitionOffsetException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public TopicPartitionOffsetException(List<TopicPartitionOffsetError> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.TopicPartition))) => Results = results;

    /// <summary>The outcome for each partition.</summary>
    public List<TopicPartitionOffsetError> Results { get; }
}

/// <summary>Builds exception messages for partial failures.</summary>
internal static class Failures
{
    /// <summary>Lists the failed items and their errors.</summary>
    public static string Describe<T>(IEnumerable<T> results, Func<T, Error> errorOf, Func<T, object> nameOf) =>
        string.Join("; ", results.Where(result => errorOf(result)?.IsError == true).Select(result => $"{nameOf(result)}: {errorOf(result).Reason}"));
}
