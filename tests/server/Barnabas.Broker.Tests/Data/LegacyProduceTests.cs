using System.Text;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Data;

public sealed class LegacyProduceTests
{
    [Theory]
    [InlineData(0, CompressionType.None)]
    [InlineData(0, CompressionType.Lz4)]
    [InlineData(1, CompressionType.None)]
    [InlineData(1, CompressionType.Gzip)]
    [InlineData(1, CompressionType.Snappy)]
    public async Task A_message_set_is_stored_as_one_batch(byte magic, CompressionType codec)
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        byte[] set = [.. Set(magic, codec, "a", "b"), .. Set(magic, codec, "c")];

        Assert.Equal(0, (await words.ProduceAsync(set, version: 2)).BaseOffset);
        Assert.Equal(3, (await words.ProduceAsync(set, version: 0)).BaseOffset);
        var records = (await words.FetchAsync(3)).Records!.Value;
        Assert.Equal(["3:a", "4:b", "5:c"], Records.Values(records));
        var batch = new RecordBatch(records);
        Assert.Equal((codec, magic == 0 ? -1 : RawBatches.Timestamp), (batch.Compression, batch.MaxTimestamp));
    }

    [Fact]
    public void The_decompression_limit_applies_to_the_whole_set()
    {
        var pool = new BufferPool(System.Buffers.ArrayPool<byte>.Shared, maxDecompressedBytes: 10_000);
        var half = Set(1, CompressionType.Gzip, new string('x', 6000));
        Assert.NotEmpty(LegacyRecords.Convert(half, pool));
        Assert.Throws<DecompressedSizeExceededException>(() => LegacyRecords.Convert((byte[])[.. half, .. half], pool));
        Assert.Equal(0, pool.RentedBytes);
    }

    [Fact]
    public void A_set_that_can_never_fit_into_the_budget_is_rejected_as_too_large()
    {
        var pool = new BufferPool(System.Buffers.ArrayPool<byte>.Shared, BufferPool.DefaultMaxDecompressedBytes, maxRentedBytes: 4 << 20);
        Assert.NotEmpty(LegacyRecords.Convert(Set(1, CompressionType.Gzip, new string('x', 1_000_000)), pool));
        Assert.Throws<DecompressedSizeExceededException>(() => LegacyRecords.Convert(Set(1, CompressionType.Gzip, new string('x', 2_000_000)), pool));
    }

    private static byte[] Set(byte magic, CompressionType codec, params string[] values)
    {
        byte[] plain = [.. values.SelectMany(value => RawBatches.LegacyMessage(magic, CompressionType.None, Encoding.UTF8.GetBytes(value)))];
        return codec == CompressionType.None ? plain : RawBatches.LegacyMessage(magic, codec, RawBatches.Compress(codec, plain));
    }
}
