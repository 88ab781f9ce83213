using Barnabas.Bench.Systems;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Bench.Load;

/// <summary>Creates and deletes topics, counts their records, and evicts their files from the page cache.</summary>
internal static class Topics
{
    private static long _next;

    /// <summary>Creates a uniquely named topic with the brokers' replication factor.</summary>
    public static Task<string> CreateAsync(IBrokers broker, int partitions, CancellationToken cancellationToken, params (string Key, string Value)[] configs) =>
        CreateAsync(broker, partitions, replicationFactor: -1, cancellationToken, configs);

    /// <summary>Creates a uniquely named topic.</summary>
    public static async Task<string> CreateAsync(
        IBrokers broker,
        int partitions,
        short replicationFactor,
        CancellationToken cancellationToken,
        params (string Key, string Value)[] configs
    )
    {
        var name = $"bench-{Interlocked.Increment(ref _next)}";
        await using var admin = Admin(broker);
        var topic = new NewTopic
        {
            Name = name,
            PartitionCount = partitions,
            ReplicationFactor = replicationFactor,
            Configs = configs.ToDictionary(c => c.Key, c => (string?)c.Value),
        };
        if ((await admin.CreateTopicsAsync([topic], cancellationToken: cancellationToken))[name].Error is { } error)
            throw error;
        return name;
    }

    /// <summary>Waits until a node leads all partitions of a new topic. CreateTopics can return before the node has created the logs.</summary>
    public static async Task AwaitReadyAsync(BrokerProcess broker, string topic, int partitions, CancellationToken cancellationToken)
    {
        await using var client = new NodeClient(broker.Port, cancellationToken);
        var request = new MetadataRequest { AllowAutoTopicCreation = false, Topics = [new() { Name = topic }] };
        await Poll.UntilAsync(topic, async () => (await client.SendAsync(request, version: 12)).Topics[0].Partitions.Count == partitions, cancellationToken);
        await VerifyAsync(broker, topic, partitions, 0, cancellationToken);
    }

    /// <summary>Counts the records between the start and end offsets of all partitions.</summary>
    public static async Task<long> CountAsync(IBrokers broker, string topic, int partitions, CancellationToken cancellationToken)
    {
        await using var admin = Admin(broker);
        var all = Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic, p)).ToList();
        var ends = await admin.ListOffsetsAsync(all.ToDictionary(p => p, _ => OffsetSpec.Latest), cancellationToken: cancellationToken);
        var starts = await admin.ListOffsetsAsync(all.ToDictionary(p => p, _ => OffsetSpec.Earliest), cancellationToken: cancellationToken);
        return all.Sum(p => ends[p].Value.Offset - starts[p].Value.Offset);
    }

    /// <exception cref="BenchException">The topic does not hold exactly that many records.</exception>
    public static async Task VerifyAsync(IBrokers broker, string topic, int partitions, long records, CancellationToken cancellationToken)
    {
        var count = await CountAsync(broker, topic, partitions, cancellationToken);
        if (count != records)
            throw new BenchException($"{count} records in {topic} on {broker.System.Name}, but {records} were acknowledged");
    }

    public static async Task DeleteAsync(IBrokers broker, string topic, CancellationToken cancellationToken)
    {
        await using var admin = Admin(broker);
        if ((await admin.DeleteTopicsAsync([topic], cancellationToken: cancellationToken))[topic].Error is { } error)
            throw error;
    }

    /// <summary>Flushes a topic's files and evicts them from the page cache, so that the next read comes from disk.</summary>
    public static void Evict(IBrokers broker, string topic)
    {
        foreach (var folder in broker.DataFolders.SelectMany(data => Directory.EnumerateDirectories(data, topic + "-*")))
        {
            foreach (var file in Directory.EnumerateFiles(folder, "*.log"))
                PageCache.Evict(file);
        }
    }

    public static AdminClient Admin(IBrokers broker) =>
        new(new AdminClientOptions { BootstrapServers = broker.Bootstrap.Split(',') }, ClientEnvironment.ForProgram());
}
