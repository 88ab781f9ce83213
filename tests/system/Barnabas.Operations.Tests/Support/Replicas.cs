using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Operations.Tests.Support;

/// <summary>A record that a read_committed consumer received. The value of a tombstone is null.</summary>
internal sealed record StoredRecord(int Partition, long Offset, string Key, string? Value);

/// <summary>Reads what the replicas of a topic contain. No producer may write to the topic meanwhile.</summary>
internal static class Replicas
{
    /// <summary>Makes each replica the leader in turn, and passes the records that it serves to <paramref name="check"/>.</summary>
    public static async Task CheckEachAsync(Cluster cluster, string topic, Action<IReadOnlyList<StoredRecord>> check)
    {
        await cluster.WaitUntilHealthyAsync();
        var assignment = (await cluster.DescribeAsync(topic)).ToDictionary(
            partition => new TopicPartition(topic, partition.Partition),
            partition => partition.Replicas.Select(node => node.Id).ToArray()
        );
        // The last rotation restores the original order.
        for (var shift = assignment.Values.Max(replicas => replicas.Length) - 1; shift >= 0; shift--)
        {
            var rotated = assignment.ToDictionary(entry => entry.Key, IReadOnlyList<int>? (entry) => Rotate(entry.Value, shift));
            await cluster.ReassignAsync(rotated);
            await Eventually.NoProblemAsync(async () =>
            {
                await cluster.Admin.ElectLeadersAsync(ElectionType.Preferred, rotated.Keys);
                var wrong = (await cluster.DescribeAsync(topic)).FirstOrDefault(found => found.Leader?.Id != rotated[new(topic, found.Partition)]![0]);
                return wrong is null ? null : $"Broker {rotated[new(topic, wrong.Partition)]![0]} does not become the leader of {topic}-{wrong.Partition}.";
            });
            check(await ReadAsync(cluster, topic));
        }
    }

    /// <summary>Reads all committed records from the current leaders.</summary>
    public static async Task<IReadOnlyList<StoredRecord>> ReadAsync(Cluster cluster, string topic)
    {
        var partitions = (await cluster.DescribeAsync(topic)).Select(partition => new TopicPartition(topic, partition.Partition)).ToList();
        var ends = await Eventually.ResultAsync(async () =>
            (await cluster.Admin.ListOffsetsAsync(partitions.ToDictionary(partition => partition, _ => OffsetSpec.Latest))).ToDictionary(
                end => end.Key,
                end => end.Value.Value.Offset
            )
        );
        await using var consumer = new Consumer<string, string?>(
            new ConsumerOptions
            {
                BootstrapServers = cluster.BootstrapServers,
                IsolationLevel = IsolationLevel.ReadCommitted,
                AutoOffsetReset = OffsetReset.Earliest,
                EnableAutoCommit = false,
            }
        );
        consumer.Assign(partitions);
        var records = new List<StoredRecord>();
        foreach (var partition in partitions)
        {
            await Eventually.NoProblemAsync(async () =>
            {
                while (await consumer.PositionAsync(partition) is var position && position < ends[partition])
                {
                    var polled = await consumer.PollAsync(TimeSpan.FromMilliseconds(200));
                    if (polled.Count == 0)
                        return $"The consumer of {partition} is at offset {position} of {ends[partition]}.";
                    records.AddRange(polled.Select(record => new StoredRecord(record.Partition, record.Offset, record.Key, record.Value)));
                }
                return null;
            });
        }
        return records;
    }

    private static int[] Rotate(int[] replicas, int shift) => [.. replicas[(shift % replicas.Length)..], .. replicas[..(shift % replicas.Length)]];
}
