using System.Buffers.Binary;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Tests.Consumer;

/// <summary>The decompressed bytes that a consumer returns and holds.</summary>
public sealed class PollMemoryTests
{
    private const int MiB = 1024 * 1024;

    private static readonly TopicPartition Partition = new("t", 0);

    [Theory]
    [InlineData(CompressionType.Gzip, 40, 1)]
    [InlineData(CompressionType.Zstd, 40, 1)]
    [InlineData(CompressionType.Gzip, 1, 40)]
    [InlineData(CompressionType.Lz4, 1, 40)]
    [InlineData(CompressionType.Snappy, 1, 40)]
    [InlineData(CompressionType.Zstd, 2, 20)]
    public async Task Poll_returns_at_most_fetch_max_bytes_without_skipping_records(CompressionType codec, int batches, int recordsPerBatch)
    {
        await using var mock = await MockBroker.StartAsync();
        Serve(mock, Batches.Join([.. Enumerable.Range(0, batches).Select(i => Batch(codec, i * recordsPerBatch, recordsPerBatch, MiB / 2))]));
        await using var consumer = NewConsumer(mock, 2 * MiB);
        for (var next = 0; next < 40; )
        {
            var polled = await consumer.PollAsync(TimeSpan.FromSeconds(10), TestTimeout.Token);
            Assert.Equal(4, polled.Count);
            foreach (var record in polled)
                AssertRecord(next++, MiB / 2, record);
            Assert.Equal(next, await consumer.PositionAsync(Partition));
        }
    }

    [Fact]
    public async Task Records_larger_than_the_limit_are_returned_one_at_a_time()
    {
        await using var mock = await MockBroker.StartAsync();
        Serve(mock, Batch(CompressionType.Zstd, 0, 2, 10 * MiB));
        await using var consumer = NewConsumer(mock, 1);
        for (var i = 0; i < 2; i++)
            AssertRecord(i, 10 * MiB, Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(10), TestTimeout.Token)));
    }

    [Theory]
    [InlineData(0, MiB)]
    [InlineData(MiB, 0)]
    public async Task Poll_returns_records_if_a_fetch_limit_is_zero(int fetchMaxBytes, int partitionBytes)
    {
        await using var mock = await MockBroker.StartAsync();
        Serve(mock, Batch(CompressionType.Zstd, 0, 1, 10));
        await using var consumer = NewConsumer(mock, fetchMaxBytes, partitionBytes: partitionBytes);
        AssertRecord(0, 10, Assert.Single(await consumer.PollAsync(Timeout.InfiniteTimeSpan, TestTimeout.Token)));
    }

    [Fact]
    public async Task Empty_records_count_toward_the_limit()
    {
        await using var mock = await MockBroker.StartAsync();
        Serve(mock, Batch(CompressionType.Zstd, 0, 50_000, 0));
        await using var consumer = NewConsumer(mock, MiB);
        Assert.InRange((await consumer.PollAsync(TimeSpan.FromSeconds(10), TestTimeout.Token)).Count, 1, 10_000);
    }

    [Theory]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public async Task Large_batch_is_not_decompressed_whole(CompressionType codec)
    {
        await using var mock = await MockBroker.StartAsync();
        Serve(mock, Batch(codec, 0, 280, MiB / 2));
        await using var consumer = NewConsumer(mock, MiB);

        // The batch exceeds the largest buffer that the consumer can decompress into.
        consumer.Seek(Partition, 279);
        AssertRecord(279, MiB / 2, Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(30), TestTimeout.Token)));
    }

    [Theory]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public async Task Large_batch_with_a_wrong_record_count_is_not_skipped(CompressionType codec)
    {
        await using var mock = await MockBroker.StartAsync();
        var corrupt = Batch(codec, 0, 20, MiB / 2);
        BinaryPrimitives.WriteInt32BigEndian(corrupt.AsSpan(RecordBatchLayout.HeaderBytes - sizeof(int)), 21);
        Serve(mock, Batches.Join(corrupt, Batches.Of(20, "after")));
        await using var consumer = NewConsumer(mock, 50 * MiB, checkCrcs: false);
        Assert.All(await consumer.PollAsync(TimeSpan.FromSeconds(10), TestTimeout.Token), record => Assert.InRange(record.Offset, 0, 19));
        var error = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(TimeSpan.FromSeconds(10)).AsTask());
        Assert.Equal(ErrorCode.CorruptMessage, error.ErrorCode);
    }

    [Fact]
    public async Task Record_that_is_too_large_to_decompress_is_not_skipped()
    {
        await using var mock = await MockBroker.StartAsync();
        Serve(mock, Batches.Join(Batches.Of(0, "before"), Batch(CompressionType.Zstd, 1, 1, BufferPool.DefaultMaxDecompressedBytes), Batches.Of(2, "after")));
        await using var consumer = NewConsumer(mock, MiB);
        Assert.Equal(0, Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(10), TestTimeout.Token)).Offset);
        await Assert.ThrowsAsync<DecompressedSizeExceededException>(() => consumer.PollAsync(TimeSpan.FromSeconds(10)).AsTask());
    }

    // Two partitions stay within the memory limit of paused batches. The batches of more partitions are released.
    [Theory]
    [InlineData(8, 2)]
    [InlineData(8, 12)]
    [InlineData(18, 6)]
    public async Task Paused_partition_resumes_in_the_middle_of_its_batch(int records, int partitions)
    {
        await using var mock = await MockBroker.StartAsync();
        Serve(mock, Batch(CompressionType.Zstd, 0, records, MiB / 2), partitions);
        await using var consumer = NewConsumer(mock, MiB, partitions: partitions);
        var next = new int[partitions];
        while (next.Sum() < partitions * records)
        {
            var polled = await consumer.PollAsync(TimeSpan.FromSeconds(10), TestTimeout.Token);
            foreach (var record in polled)
                AssertRecord(next[record.Partition]++, MiB / 2, record);
            consumer.Pause(polled[0].TopicPartition);
            if (next.Distinct().Count() == 1)
                consumer.Resume(consumer.Assignment);
        }
    }

    private static void AssertRecord(int offset, int valueBytes, ConsumeResult<byte[]?, byte[]?> record)
    {
        Assert.Equal((offset, 1000 + offset, valueBytes), (record.Offset, record.Timestamp, record.Value!.Length));
        Assert.Equal(-1, record.Value.AsSpan().IndexOfAnyExcept((byte)offset));
    }

    private static byte[] Batch(CompressionType codec, int baseOffset, int records, int valueBytes)
    {
        var options = new RecordBatchOptions
        {
            BaseOffset = baseOffset,
            Codec = CompressionCodecs.Get(codec),
            MaxUncompressedBytes = 256 * MiB,
        };
        using var builder = new RecordBatchBuilder(options, initialBytes: records * (valueBytes + 32));
        var value = new byte[valueBytes];
        for (var offset = baseOffset; offset < baseOffset + records; offset++)
        {
            Array.Fill(value, (byte)offset);
            builder.Append(1000 + offset, null, value);
        }

        return builder.Build().ToArray();
    }

    private static void Serve(MockBroker mock, byte[] records, int partitions = 1)
    {
        mock.WithTopic("t", partitions);
        var end = 0L;
        foreach (var batch in RecordBatches.Enumerate(records))
            end = batch.NextOffset;
        mock.On<FetchRequest>(
            (request, _) =>
                new FetchResponse
                {
                    Responses =
                    [
                        .. request.Topics.Select(topic => new FetchResponse.FetchableTopicResponse
                        {
                            Topic = topic.Topic,
                            TopicId = topic.TopicId,
                            Partitions =
                            [
                                .. topic
                                    .Partitions.Where(partition => partition.FetchOffset < end)
                                    .Select(partition => new FetchResponse.PartitionData
                                    {
                                        PartitionIndex = partition.Partition,
                                        HighWatermark = end,
                                        Records = records,
                                    }),
                            ],
                        }),
                    ],
                }
        );
    }

    private static Consumer<byte[]?, byte[]?> NewConsumer(
        MockBroker mock,
        int fetchMaxBytes,
        bool checkCrcs = true,
        int partitions = 1,
        int partitionBytes = MiB
    )
    {
        var options = new ConsumerOptions
        {
            BootstrapServers = [mock.BootstrapServer],
            FetchMaxBytes = fetchMaxBytes,
            MaxPartitionFetchBytes = partitionBytes,
            MaxPollRecords = int.MaxValue,
            CheckCrcs = checkCrcs,
        };
        var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, mock.Environment);
        consumer.Assign([.. Enumerable.Range(0, partitions).Select(number => new TopicPartition("t", number))]);
        foreach (var partition in consumer.Assignment)
            consumer.Seek(partition, 0);
        return consumer;
    }
}
