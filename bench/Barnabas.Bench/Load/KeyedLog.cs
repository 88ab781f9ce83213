using System.Buffers.Binary;
using Barnabas.Bench.Systems;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Bench.Load;

/// <summary>
/// A single-partition log with ten records per key on average, in random order. The keys, values and batch boundaries depend only on the record count.
/// </summary>
internal sealed class KeyedLog(BrokerProcess broker, string topic, int records)
{
    public const int RecordBytes = KeyBytes + ValueBytes;

    /// <summary>The topic's <c>segment.ms</c>.</summary>
    public const long SegmentMs = 3_600_000;

    private const int KeyBytes = 16;
    private const int ValueBytes = 100;
    private const int RecordsPerBatch = 500;

    private readonly int[] _keys = CreateKeys(records);

    /// <summary>Writes the records, and then one more whose timestamp rolls the segment, because the active segment is never compacted.</summary>
    public async Task WriteAsync(CancellationToken cancellationToken)
    {
        await using var client = new NodeClient(broker.Port, cancellationToken);
        await Topics.AwaitReadyAsync(broker, topic, 1, cancellationToken);
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        for (var offset = 0; offset < records; offset += RecordsPerBatch)
            await AppendAsync(client, offset, Math.Min(RecordsPerBatch, records - offset), now - (2 * SegmentMs));
        await AppendAsync(client, records, 1, now);
    }

    /// <summary>Checks that the log contains exactly the last record of each key, at its original offset.</summary>
    public async Task VerifyCompactedAsync(CancellationToken cancellationToken)
    {
        var lastOffsets = new Dictionary<int, int>();
        for (var offset = 0; offset < _keys.Length; offset++)
            lastOffsets[_keys[offset]] = offset;
        var expected = new Queue<int>(lastOffsets.Values.Order());
        var options = new ConsumerOptions { BootstrapServers = [broker.Bootstrap], AutoOffsetReset = OffsetReset.Earliest };
        await using var consumer = new Consumer<byte[], byte[]>(options);
        consumer.Assign([new TopicPartition(topic, 0)]);
        await Poll.UntilAsync("the compacted records", ReadAsync, cancellationToken);

        async Task<bool> ReadAsync()
        {
            while (expected.Count > 0 && await consumer.PollAsync(TimeSpan.FromSeconds(1), cancellationToken) is { Count: > 0 } polled)
            {
                foreach (var record in polled)
                {
                    if (!expected.TryDequeue(out var offset) || record.Offset != offset)
                        throw new BenchException($"the compacted log has offset {record.Offset} instead of {offset}");
                    if (!record.Key.SequenceEqual(Encode(_keys[offset], KeyBytes)) || !record.Value.SequenceEqual(Encode(offset, ValueBytes)))
                        throw new BenchException($"compaction changed the record at offset {offset}");
                }
            }
            return expected.Count == 0;
        }
    }

    // The record in the active segment has a unique key.
    private static int[] CreateKeys(int records)
    {
        var random = new Random(1);
        return [.. Enumerable.Range(0, records).Select(_ => random.Next(records / 10)), -1];
    }

    private static byte[] Encode(int number, int length)
    {
        var bytes = new byte[length];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return bytes;
    }

    private async Task AppendAsync(NodeClient client, int firstOffset, int count, long timestamp)
    {
        using var batch = new RecordBatchBuilder(RecordBatchOptions.Default);
        for (var offset = firstOffset; offset < firstOffset + count; offset++)
            batch.Append(timestamp, Encode(_keys[offset], KeyBytes), Encode(offset, ValueBytes));
        var data = new ProduceRequest.TopicProduceData { Name = topic, PartitionData = [new() { Index = 0, Records = batch.Build().ToArray() }] };
        var response = await client.SendAsync(
            new ProduceRequest
            {
                Acks = -1,
                TimeoutMs = 30_000,
                TopicData = [data],
            },
            version: 9
        );
        NodeClient.Check(response.Responses[0].PartitionResponses[0].ErrorCode, $"produce to {topic}");
    }
}
