using Confluent.Kafka;

namespace Programs;

/// <summary>Scenarios that need no cluster: formatting, equality, serializers and configuration.</summary>
internal static class Values
{
    public static void Run(Notebook notebook)
    {
        var partition = new TopicPartition("orders", 3);
        notebook.Note("offsets", () => new Offset[] { 5, Offset.Beginning, Offset.End, Offset.Stored, Offset.Unset, Offset.Beginning + 1 });
        notebook.Note("partitions", () =>
            new object[]
            {
                partition,
                new TopicPartition("orders", Partition.Any),
                new TopicPartitionOffset(partition, 5),
                new TopicPartitionError(partition, ErrorCode.NoError),
            }
        );
        notebook.Note("equal but for the epoch", () => new TopicPartitionOffset(partition, 5, 7) == new TopicPartitionOffset(partition, 5));
        notebook.Note("order", () => new[] { partition.CompareTo(new TopicPartition("orders", 4)) < 0, partition.CompareTo(new TopicPartition("a", 4)) > 0 });
        notebook.Note("errors", () =>
            new object[]
            {
                new Error(ErrorCode.Local_Fail, "a") == new Error(ErrorCode.Local_Fail, "b"),
                new Error(ErrorCode.Unknown).IsLocalError,
                new Error(ErrorCode.UnknownTopicOrPart),
            }
        );
        notebook.Note("a date", () => new Timestamp(new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc)).UnixTimestampMs);
        notebook.Note("no timestamp", () => Timestamp.Default.Equals(new Message<string, string>().Timestamp));
        notebook.Note("an id", () => new Uuid(1, 2));
        notebook.Note("a number in bytes", () => Serializers.Int32.Serialize(258, SerializationContext.Empty));
        notebook.Note("a fraction in bytes", () => Serializers.Double.Serialize(1, SerializationContext.Empty));
        notebook.Note("too few bytes", () => Deserializers.Int64.Deserialize(new byte[3], false, SerializationContext.Empty));
        notebook.Note("null for a number", () => Deserializers.Int64.Deserialize(default, true, SerializationContext.Empty));
        notebook.Note("headers", () =>
        {
            var headers = new Headers
            {
                { "a", null },
                { "b", [1] },
                { "a", [2, 3] },
            };
            var last = headers.GetLastBytes("a");
            headers.Remove("a");
            return $"{last.Length} {headers.Count} {headers.TryGetLastBytes("a", out _)}";
        });
        notebook.Note("a header that is not there", () => new Headers().GetLastBytes("a"));
        notebook.Note("a header without a name", () => new Headers().Add(null, [1]));
        notebook.Note("no message", () => new ConsumeResult<string, string>().Message);
        notebook.Note("a producer's configuration", () => new ProducerConfig
            {
                BootstrapServers = "a:9092",
                Acks = Acks.All,
                LingerMs = 5.5,
                EnableIdempotence = true,
                Partitioner = Partitioner.Murmur2Random,
                CompressionType = CompressionType.Zstd,
                SecurityProtocol = SecurityProtocol.SaslSsl,
                SaslMechanism = SaslMechanism.ScramSha256,
            });
        notebook.Note("a consumer's configuration", () => new ConsumerConfig(new Dictionary<string, string> { ["acks"] = "all", ["fetch.min.bytes"] = "7" })
            {
                AutoOffsetReset = AutoOffsetReset.Earliest,
                PartitionAssignmentStrategy = PartitionAssignmentStrategy.CooperativeSticky,
                IsolationLevel = IsolationLevel.ReadUncommitted,
            });
        notebook.Note("what is not set", () => new ConsumerConfig { GroupId = "g", FetchMinBytes = null }.FetchMinBytes);
        notebook.Note("what is set by name", () => new ProducerConfig(new Dictionary<string, string> { ["acks"] = "all" }).Acks);
        notebook.Note("what frameworks set", () => new ConsumerConfig { EnablePartitionEof = true }.ThrowIfContainsNonUserConfigurable());
    }
}
