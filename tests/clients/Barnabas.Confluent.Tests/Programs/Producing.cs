using Confluent.Kafka;

namespace Programs;

/// <summary>Messages with and without a handler, by key and by partition.</summary>
internal static class Producing
{
    public static void Run(string bootstrap, Notebook notebook)
    {
        Scenarios.Create(bootstrap, ("words", 1), ("keyed", 7));
        using (var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = bootstrap }).Build())
        {
            notebook.Note("awaited", () =>
            {
                var result = producer
                    .ProduceAsync(
                        "words",
                        new Message<string, string>
                        {
                            Key = "a",
                            Value = "1",
                            Headers = new Headers { { "h", [1] } },
                        }
                    )
                    .Result;
                return $"{result.TopicPartitionOffset} {result.Status} {result.Timestamp.Type} {result.Message.Headers.Count}";
            });
            notebook.Note("handled", () =>
            {
                DeliveryReport<string, string>? report = null;
                producer.Produce("words", new Message<string, string> { Key = "a", Value = "2" }, told => report = told);
                var left = producer.Flush(TimeSpan.FromSeconds(30));
                return $"{report!.TopicPartitionOffsetError} {report.Status} {report.Key} {left}";
            });
            notebook.Note("without a handler", () =>
            {
                producer.Produce("words", new Message<string, string> { Value = "3" });
                return producer.Flush(TimeSpan.FromSeconds(30));
            });
            notebook.Note("in order", () =>
            {
                var offsets = new Dictionary<string, long>();
                for (var i = 3; i < 1000; i++)
                    producer.Produce("words", new Message<string, string> { Value = $"{i}" }, told => offsets[told.Value] = told.Offset);
                producer.Flush(TimeSpan.FromSeconds(30));
                return $"{offsets.Count} {offsets.All(offset => offset.Key == $"{offset.Value}")}";
            });
            notebook.Note("cancelled", () => producer.ProduceAsync("words", new Message<string, string> { Value = "x" }, new CancellationToken(true)).Result);
        }
        foreach (var partitioner in new Partitioner?[] { null, Partitioner.Consistent, Partitioner.Murmur2, Partitioner.Murmur2Random })
            notebook.Note($"partitions by {partitioner}", () => Partitions(bootstrap, new ProducerConfig { Partitioner = partitioner }));
        notebook.Note("partitions by fnv1a", () => Partitions(bootstrap, new ProducerConfig(new Dictionary<string, string> { ["partitioner"] = "fnv1a" })));
        notebook.Note("a partitioner of the program", () =>
        {
            using var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = bootstrap })
                .SetPartitioner("keyed", (topic, count, key, isNull) => key.Length == 0 ? count - 1 : key[0] % count)
                .Build();
            return new[] { "a", "" }
                .Select(key => producer.ProduceAsync("keyed", new Message<string, string> { Key = key, Value = "" }).Result.Partition.Value)
                .ToList();
        });
        notebook.Note("fields of reports", () =>
        {
            using var producer = new ProducerBuilder<string, string>(
                new ProducerConfig { BootstrapServers = bootstrap, DeliveryReportFields = "key,timestamp" }
            ).Build();
            var result = producer.ProduceAsync("words", new Message<string, string> { Key = "k", Value = "v" }).Result;
            return $"{result.Key} {Notebook.Text(result.Value)} {result.Timestamp.Type} {result.Status}";
        });
        notebook.Note("polled", () =>
        {
            using var producer = new ProducerBuilder<Null, int>(new ProducerConfig { BootstrapServers = bootstrap, EnableBackgroundPoll = false }).Build();
            var told = 0;
            producer.Produce("words", new Message<Null, int> { Value = 1 }, _ => told++);
            var polled = 0;
            while (polled == 0)
                polled = producer.Poll(TimeSpan.FromSeconds(30));
            return $"{polled} {told}";
        });
        notebook.Note("without acknowledgement", () =>
        {
            using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = bootstrap, Acks = Acks.None }).Build();
            var result = producer.ProduceAsync("words", new Message<Null, string> { Value = "x" }).Result;
            return $"{result.TopicPartitionOffset} {result.Status}";
        });
        notebook.Note("a producer beside another", () =>
        {
            using var first = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = bootstrap }).Build();
            using var second = new DependentProducerBuilder<Null, long>(first.Handle).Build();
            return second.ProduceAsync("keyed", new Message<Null, long> { Value = 5 }).Result.Status;
        });
    }

    private static List<int> Partitions(string bootstrap, ProducerConfig config)
    {
        config.BootstrapServers = bootstrap;
        using var producer = new ProducerBuilder<string, string>(config).Build();
        return new[] { "a", "b", "c", "order-17", "Straße", "a much longer key than those before it" }
            .Select(key => producer.ProduceAsync("keyed", new Message<string, string> { Key = key, Value = "" }).Result.Partition.Value)
            .ToList();
    }
}
