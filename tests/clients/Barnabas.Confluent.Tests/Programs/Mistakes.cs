using Confluent.Kafka;

namespace Programs;

/// <summary>Error scenarios and how they are reported.</summary>
internal static class Mistakes
{
    public static void Run(string bootstrap, Notebook notebook)
    {
        Scenarios.Create(bootstrap, ("words", 1), ("small", 1));
        Configurations(bootstrap, notebook);
        using (
            var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = bootstrap, TopicMetadataPropagationMaxMs = 500 })
                .SetLogHandler((_, _) => { })
                .Build()
        )
        {
            notebook.Note("missing topic", () => producer.ProduceAsync("missing", new Message<string, string> { Value = "x" }).Result);
            notebook.Note("still missing", () => ProduceToKnownMissingTopic(producer));
            notebook.Note("no such name", () => IsRefused(producer.ProduceAsync("a b c", new Message<string, string> { Value = "x" })));
            producer.ProduceAsync("words", new Message<string, string> { Value = "x" }).Wait();
            notebook.Note("missing partition", () => producer.Produce(new TopicPartition("words", 7), new Message<string, string> { Value = "x" }));
            notebook.Note("too large", () => producer.Produce("words", new Message<string, string> { Value = new string('x', 2_000_000) }));
            notebook.Note("too large, awaited", () =>
                producer.ProduceAsync("words", new Message<string, string> { Value = new string('x', 2_000_000) }).Result
            );
            notebook.Note("no transactions", producer.BeginTransaction);
        }
        notebook.Note("too many", () =>
        {
            using var producer = new ProducerBuilder<Null, string>(
                new ProducerConfig
                {
                    BootstrapServers = bootstrap,
                    QueueBufferingMaxMessages = 2,
                    LingerMs = 60_000,
                }
            ).Build();
            for (var i = 0; i < 3; i++)
                producer.Produce("words", new Message<Null, string> { Value = "x" });
        });
        notebook.Note("too late", () =>
        {
            using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = "localhost:1", MessageTimeoutMs = 200 })
                .SetLogHandler((_, _) => { })
                .Build();
            var codes = new List<ErrorCode>();
            producer.Produce("words", new Message<Null, string> { Value = "x" }, report => codes.Add(report.Error.Code));
            producer.Flush(TimeSpan.FromSeconds(30));
            return codes;
        });
        var config = new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = "readers",
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        using (var consumer = new ConsumerBuilder<Ignore, long>(config).Build())
        {
            consumer.Subscribe("words");
            notebook.Note("no number", () => consumer.Consume(30_000));
            notebook.Note("position after the error", () => consumer.Position(new TopicPartition("words", 0)));
            notebook.Note("subscribe to nothing", () => consumer.Subscribe(Array.Empty<string>()));
            notebook.Note("commit for a missing partition", () => consumer.Commit([new TopicPartitionOffset("small", 77, 1)]));
            notebook.Note("ask for a missing partition", () => consumer.QueryWatermarkOffsets(new TopicPartition("words", 9), TimeSpan.FromSeconds(30)));
            consumer.Close();
        }
        using (var consumer = new ConsumerBuilder<Ignore, string>(config).SetLogHandler((_, _) => { }).Build())
        {
            consumer.Subscribe("missing");
            notebook.Note("subscribe to a missing topic", () => consumer.Consume(30_000));
            notebook.Note("told once", () => Notebook.Text(consumer.Consume(1000)));
        }
        using (
            var consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig(config) { GroupId = "nowhere", AutoOffsetReset = AutoOffsetReset.Error })
                .SetLogHandler((_, _) => { })
                .Build()
        )
        {
            consumer.Subscribe("words");
            notebook.Note("nowhere to begin", () => consumer.Consume(30_000));
            notebook.Note("told once, too", () => Notebook.Text(consumer.Consume(1000)));
        }
        StayingAway(config, notebook);
    }

    // Depending on timing, librdkafka reports either the broker's invalid topic error or an unknown topic.
    private static bool IsRefused(Task<DeliveryResult<string, string>> delivery)
    {
        var error = delivery.ContinueWith(done => done.Exception?.InnerException as ProduceException<string, string>, TaskScheduler.Default).Result;
        return error?.Error.Code is ErrorCode.TopicException or ErrorCode.Local_UnknownTopic;
    }

    private static void StayingAway(ConsumerConfig config, Notebook notebook)
    {
        var quick = new ConsumerConfig(config)
        {
            GroupId = "away",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            SessionTimeoutMs = 500,
            HeartbeatIntervalMs = 100,
            MaxPollIntervalMs = 500,
            EnableAutoCommit = false,
        };
        using var consumer = new ConsumerBuilder<Ignore, string>(quick)
            .SetLogHandler((_, _) => { })
            .SetPartitionsLostHandler((_, partitions) => notebook.Note("lost", () => partitions))
            .Build();
        consumer.Subscribe("words");
        notebook.Note("before", () => Notebook.Text(consumer.Consume(30_000)));
        // Exceeds max.poll.interval.ms.
        Task.Delay(1500).Wait();
        notebook.Note("away too long", () => consumer.Consume(30_000));
        notebook.Note("back again", () => Notebook.Text(consumer.Consume(30_000)));
        consumer.Close();
    }

    // On a busy machine, librdkafka sometimes still accepts a message after it has reported the topic as missing. Barnabas.Confluent must reject the first.
    private static void ProduceToKnownMissingTopic(IProducer<string, string> producer)
    {
        var attempts = typeof(ProducerConfig).Assembly.GetName().Name == "Confluent.Kafka" ? 5 : 1;
        for (var attempt = 0; attempt < attempts; attempt++)
        {
            producer.Produce("missing", new Message<string, string> { Value = "x" });
            producer.Flush(TimeSpan.FromSeconds(30));
        }
    }

    private static void Configurations(string bootstrap, Notebook notebook)
    {
        void Producer(string title, params (string Name, string Value)[] properties) => notebook.Note(title, () =>
            {
                using var producer = new ProducerBuilder<Null, string>(properties.Select(property => KeyValuePair.Create(property.Name, property.Value)))
                    .SetLogHandler((_, _) => { })
                    .Build();
            });
        Producer("no such property", ("no.such.property", "1"));
        Producer("no such value", ("compression.type", "rar"));
        Producer("not a number", ("linger.ms", "soon"));
        Producer("out of range", ("linger.ms", "-5"));
        Producer("null", ("client.id", null!));
        Producer("contradiction", ("enable.idempotence", "true"), ("acks", "1"));
        Producer("a consumer's property", ("bootstrap.servers", bootstrap), ("group.id", "g"));
        Producer("no servers");
        notebook.Note("no group", () => new ConsumerBuilder<Null, string>(new ConsumerConfig { BootstrapServers = bootstrap }).Build());
        notebook.Note("no serializer", () => new ProducerBuilder<Null, DateTime>(new ProducerConfig()).Build());
        notebook.Note("no deserializer", () => new ConsumerBuilder<Null, DateTime>(new ConsumerConfig { GroupId = "g" }).Build());
        notebook.Note("two handlers", () =>
            new ProducerBuilder<Null, string>(new ProducerConfig()).SetErrorHandler((_, _) => { }).SetErrorHandler((_, _) => { })
        );
    }
}
