namespace Confluent.Kafka.Admin;

/// <summary>Specifies which offset of a partition to look up.</summary>
public abstract class OffsetSpec
{
    /// <summary>The offset of the first message.</summary>
    public static OffsetSpec Earliest() => new EarliestSpec();

    /// <summary>The offset after the last message.</summary>
    public static OffsetSpec Latest() => new LatestSpec();

    /// <summary>The offset of the message with the largest timestamp.</summary>
    public static OffsetSpec MaxTimestamp() => new MaxTimestampSpec();

    /// <summary>The offset of the first message at or after a timestamp in Unix epoch milliseconds.</summary>
    public static OffsetSpec ForTimestamp(long timestamp) => new TimestampSpec(timestamp);

    /// <summary>See <see cref="Earliest"/>.</summary>
    public class EarliestSpec : OffsetSpec
    {
        internal EarliestSpec() { }
    }

    /// <summary>See <see cref="Latest"/>.</summary>
    public class LatestSpec : OffsetSpec
    {
        internal LatestSpec() { }
    }

    /// <summary>See <see cref="MaxTimestamp"/>.</summary>
    public class MaxTimestampSpec : OffsetSpec
    {
        internal MaxTimestampSpec() { }
    }

    /// <summary>See <see cref="ForTimestamp"/>.</summary>
    public class TimestampSpec : OffsetSpec
    {
        internal TimestampSpec(long timestamp) => Timestamp = timestamp;

        /// <summary>The timestamp in Unix epoch milliseconds.</summary>
        public long Timestamp { get; }
    }
}

/// <summary>A partition and the offset to look up in it.</summary>
public class TopicPartitionOffsetSpec
{
    /// <summary>The partition.</summary>
    public TopicPartition TopicPartition { get; set; }

    /// <summary>The offset.</summary>
    public OffsetSpec OffsetSpec { get; set; }
}

/// <summary>Options for finding offsets.</summary>
public class ListOffsetsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>The isolation level, which determines whether messages of open transactions are included.</summary>
    public IsolationLevel IsolationLevel { get; set; }
}

/// <summary>An offset that was found.</summary>
public class ListOffsetsResultInfo
{
    /// <summary>The partition and its offset or error.</summary>
    public TopicPartitionOffsetError TopicPartitionOffsetError { get; set; }

    /// <summary>The message's timestamp in Unix epoch milliseconds, or -1 if unavailable.</summary>
    public long Timestamp { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"TopicPartitionOffsetError\": {Describe.Quoted(TopicPartitionOffsetError)}, \"Timestamp\": {Timestamp}}}";
}

/// <summary>Offsets that were found.</summary>
public class ListOffsetsResult
{
    /// <summary>The result for each partition.</summary>
    public List<ListOffsetsResultInfo> ResultInfos { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"ResultInfos\": [{Describe.List(ResultInfos)}]}}";
}

/// <summary>The offsets and errors of a partially failed request.</summary>
public class ListOffsetsReport
{
    /// <summary>The result for each partition.</summary>
    public List<ListOffsetsResultInfo> ResultInfos { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }

    /// <summary>Returns a string representation.</summary>
    public override string ToString() => $"{{\"ResultInfos\": [{Describe.List(ResultInfos)}], \"Error\": \"{Error?.Code}\"}}";
}

/// <summary>Some offsets were not found.</summary>
public class ListOffsetsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public ListOffsetsException(ListOffsetsReport result)
        : base(
            new Error(
                ErrorCode.Local_Partial,
                Failures.Describe(result.ResultInfos, info => info.TopicPartitionOffsetError.Error, info => info.TopicPartitionOffsetError.TopicPartition)
            )
        ) => Result = result;

    /// <summary>The detailed results of the request.</summary>
    public ListOffsetsReport Result { get; }
}
