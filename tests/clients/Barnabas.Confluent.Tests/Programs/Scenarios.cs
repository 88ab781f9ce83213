using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Programs;

/// <summary>The programs by name. Each gets a dedicated cluster with topic auto-creation disabled.</summary>
internal static class Scenarios
{
    public static IReadOnlyDictionary<string, Action<string, Notebook>> All { get; } =
        new Dictionary<string, Action<string, Notebook>>
        {
            [nameof(Values)] = (_, notebook) => Values.Run(notebook),
            [nameof(Producing)] = Producing.Run,
            [nameof(Consuming)] = Consuming.Run,
            [nameof(Committing)] = Committing.Run,
            [nameof(Transactions)] = Transactions.Run,
            [nameof(Administering)] = Administering.Run,
            [nameof(Mistakes)] = Mistakes.Run,
        };

    public static void Create(string bootstrap, params (string Name, int Partitions)[] topics)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = bootstrap }).Build();
        admin
            .CreateTopicsAsync(
                topics.Select(topic => new TopicSpecification
                {
                    Name = topic.Name,
                    NumPartitions = topic.Partitions,
                    ReplicationFactor = 1,
                })
            )
            .Wait();
    }

    public static void Fill(string bootstrap, TopicPartition partition, int count)
    {
        using var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = bootstrap }).Build();
        for (var i = 0; i < count; i++)
            producer.Produce(partition, new Message<string, string> { Key = $"k{i}", Value = $"v{i}" });
        producer.Flush(TimeSpan.FromSeconds(30));
    }
}
