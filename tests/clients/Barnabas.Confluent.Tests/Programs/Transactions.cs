using Confluent.Kafka;

namespace Programs;

/// <summary>Transactions that commit, abort, carry offsets, and are fenced.</summary>
internal static class Transactions
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public static void Run(string bootstrap, Notebook notebook)
    {
        Scenarios.Create(bootstrap, ("words", 1), ("copies", 1));
        Scenarios.Fill(bootstrap, new TopicPartition("words", 0), 2);
        using var producer = New(bootstrap);
        notebook.Note("begin too early", producer.BeginTransaction);
        notebook.Note("produce too early", () => producer.Produce("copies", new Message<Null, string> { Value = "x" }));
        notebook.Note("init", () => producer.InitTransactions(CallTimeout));
        notebook.Note("init again", () => producer.InitTransactions(CallTimeout));
        notebook.Note("commit none", producer.CommitTransaction);
        notebook.Note("produce outside", () => producer.Produce("copies", new Message<Null, string> { Value = "x" }));
        notebook.Note("begin", producer.BeginTransaction);
        notebook.Note("begin again", producer.BeginTransaction);
        using (
            var consumer = new ConsumerBuilder<Ignore, string>(
                new ConsumerConfig
                {
                    BootstrapServers = bootstrap,
                    GroupId = "copiers",
                    AutoOffsetReset = AutoOffsetReset.Earliest,
                    EnableAutoCommit = false,
                }
            ).Build()
        )
        {
            consumer.Subscribe("words");
            var read = consumer.Consume(CallTimeout);
            producer.Produce("copies", new Message<Null, string> { Value = read.Message.Value });
            notebook.Note("offsets", () =>
                producer.SendOffsetsToTransaction([new TopicPartitionOffset(read.TopicPartition, read.Offset + 1)], consumer.ConsumerGroupMetadata, CallTimeout)
            );
            notebook.Note("commit", producer.CommitTransaction);
            notebook.Note("committed", () => consumer.Committed(CallTimeout));
            consumer.Close();
        }
        producer.BeginTransaction();
        producer.Produce("copies", new Message<Null, string> { Value = "given up" });
        notebook.Note("abort", () => producer.AbortTransaction(CallTimeout));
        notebook.Note("abort none", producer.AbortTransaction);
        producer.BeginTransaction();
        producer.Produce("copies", new Message<Null, string> { Value = "last" });
        producer.CommitTransaction(CallTimeout);
        using (var consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig { BootstrapServers = bootstrap, GroupId = "readers" }).Build())
        {
            consumer.Assign(new TopicPartitionOffset("copies", 0, Offset.Beginning));
            notebook.Note("read", () => new[] { consumer.Consume(CallTimeout).Message.Value, consumer.Consume(CallTimeout).Message.Value });
        }
        using var other = New(bootstrap);
        other.InitTransactions(CallTimeout);
        producer.BeginTransaction();
        producer.Produce("copies", new Message<Null, string> { Value = "x" });
        notebook.Note("fenced", producer.CommitTransaction);
        notebook.Note("of no use", producer.BeginTransaction);
    }

    // Suppress the log messages about fencing.
    private static IProducer<Null, string> New(string bootstrap) =>
        new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = bootstrap, TransactionalId = "copier" }).SetLogHandler((_, _) => { }).Build();
}
