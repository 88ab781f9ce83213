using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>A record read back from the topic at the end of a trial.</summary>
internal sealed record Stored(int Partition, long Offset, string Key, string Value)
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Reads all committed records of a topic, in offset order within each partition.</summary>
    internal static async Task<IReadOnlyList<Stored>> ReadAsync(IReadOnlyList<string> bootstrapServers, string topic, ClientEnvironment environment)
    {
        var partitions = Enumerable.Range(0, Trial.Partitions).Select(index => new TopicPartition(topic, index)).ToList();
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = bootstrapServers }, environment);
        // Uses the high watermark rather than the last stable offset, in order to wait for open transactions to complete.
        var ends = await admin.ListOffsetsAsync(partitions.ToDictionary(partition => partition, _ => OffsetSpec.Latest));
        await using var consumer = new Consumer<string?, string?>(
            new ConsumerOptions
            {
                BootstrapServers = bootstrapServers,
                IsolationLevel = IsolationLevel.ReadCommitted,
                AutoOffsetReset = OffsetReset.Earliest,
                EnableAutoCommit = false,
            },
            Deserializers.Utf8,
            Deserializers.Utf8,
            environment
        );
        consumer.Assign(partitions);
        var stored = new List<Stored>();
        foreach (var partition in partitions)
        {
            while (await consumer.PositionAsync(partition) < ends[partition].Value.Offset)
                stored.AddRange(
                    (await consumer.PollAsync(PollTimeout)).Select(record => new Stored(record.Partition, record.Offset, record.Key!, record.Value!))
                );
        }
        return stored;
    }
}
