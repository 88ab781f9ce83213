using Confluent.Kafka;

namespace Programs;

/// <summary>Storing and committing offsets, and resuming from them.</summary>
internal static class Committing
{
    public static void Run(string bootstrap, Notebook notebook)
    {
        Scenarios.Create(bootstrap, ("words", 1));
        Scenarios.Fill(bootstrap, new TopicPartition("words", 0), 9);
        ConsumerConfig Config(string group) =>
            new()
            {
                BootstrapServers = bootstrap,
                GroupId = group,
                AutoOffsetReset = AutoOffsetReset.Earliest,
            };
        var manual = new ConsumerConfig(Config("manual")) { EnableAutoCommit = false };
        With(manual, consumer =>
        {
            notebook.Note("nothing to commit", consumer.Commit);
            notebook.Note("first", () => Notebook.Text(consumer.Consume(30_000)));
            notebook.Note("nothing committed", () => consumer.Committed(TimeSpan.FromSeconds(30)));
            notebook.Note("commit", consumer.Commit);
            notebook.Note("commit again", consumer.Commit);
            notebook.Note("commit a result", () =>
            {
                var result = consumer.Consume(30_000);
                consumer.Consume(30_000);
                consumer.Commit(result);
                return consumer.Committed(TimeSpan.FromSeconds(30));
            });
        });
        With(manual, consumer =>
        {
            notebook.Note("resumes", () => Notebook.Text(consumer.Consume(30_000)));
            notebook.Note("commit offsets", () =>
            {
                consumer.Commit([new TopicPartitionOffset("words", 0, 7)]);
                return consumer.Committed([new TopicPartition("words", 0)], TimeSpan.FromSeconds(30));
            });
            notebook.Note("store", () => consumer.StoreOffset(new TopicPartitionOffset("words", 0, 1)));
        });
        With(manual, consumer => notebook.Note("from there", () => Notebook.Text(consumer.Consume(30_000))));
        With(Config("automatic"), consumer =>
        {
            consumer.Consume(30_000);
            notebook.Note("automatic", () => Notebook.Text(consumer.Consume(30_000)));
        });
        With(Config("automatic"), consumer => notebook.Note("after automatic", () => Notebook.Text(consumer.Consume(30_000))));
        var storing = new ConsumerConfig(Config("storing")) { EnableAutoOffsetStore = false };
        With(storing, consumer =>
        {
            var first = consumer.Consume(30_000);
            consumer.Consume(30_000);
            notebook.Note("nothing stored", consumer.Commit);
            notebook.Note("stored", () => consumer.StoreOffset(first));
        });
        With(storing, consumer => notebook.Note("after stored", () => Notebook.Text(consumer.Consume(30_000))));
        notebook.Note("committed by a handler", () =>
        {
            List<TopicPartitionOffset>? committed = null;
            using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig(Config("handler")) { EnableAutoCommit = false })
                .SetPartitionsAssignedHandler((_, partitions) => partitions.Select(partition => new TopicPartitionOffset(partition, 5)))
                .SetPartitionsRevokedHandler(
                    (it, _) =>
                    {
                        committed = it.Commit();
                    }
                )
                .Build();
            consumer.Subscribe("words");
            var first = Notebook.Text(consumer.Consume(30_000));
            consumer.Close();
            return $"{first} {Notebook.Text(committed)}";
        });
    }

    private static void With(ConsumerConfig config, Action<IConsumer<string, string>> use)
    {
        using var consumer = new ConsumerBuilder<string, string>(config).Build();
        consumer.Subscribe("words");
        use(consumer);
        consumer.Close();
    }
}
