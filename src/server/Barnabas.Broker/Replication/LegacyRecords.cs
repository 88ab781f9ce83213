using Barnabas.Client.Consumer.Fetching;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Replication;

/// <summary>Converts a produced message set of format v0 or v1 to one record batch, as Apache Kafka 3 did. The log stores only format v2.</summary>
internal static class LegacyRecords
{
    /// <exception cref="KafkaException">The messages are invalid, or exceed a limit of the pool.</exception>
    public static byte[] Convert(ReadOnlyMemory<byte> messageSet, BufferPool pool)
    {
        var codec = CompressionType.None;
        foreach (var message in LegacyMessage.ParseAll(messageSet, checksCrc: true))
            codec = (CompressionType)Math.Max((int)codec, (int)message.Compression);
        if (codec > CompressionType.Lz4)
            throw new KafkaException(ErrorCode.UnsupportedCompressionType, "Message formats v0 and v1 support only gzip, snappy and lz4.");

        var maxBytes = pool.GetMaxBufferBytes(buffers: codec == CompressionType.None ? 1 : 2);
        var options = new RecordBatchOptions { Codec = CompressionCodecs.Get(codec), MaxUncompressedBytes = maxBytes };
        using var batch = new RecordBatchBuilder(options, messageSet.Length, pool);
        AppendMessages(messageSet, batch, pool, maxBytes);
        return batch.Build().ToArray();
    }

    private static void AppendMessages(ReadOnlyMemory<byte> messageSet, RecordBatchBuilder batch, BufferPool pool, int maxBytes)
    {
        using var buffer = new PooledBuffer(pool, 0, maxBytes);
        foreach (var outer in LegacyMessage.ParseAll(messageSet, checksCrc: false))
        {
            buffer.Clear();
            foreach (var message in outer.Compression == CompressionType.None ? [outer] : outer.Decompress(buffer, checksCrc: true))
            {
                if (message.Timestamp < RecordBatchLayout.NoTimestamp)
                    throw new KafkaException(ErrorCode.InvalidTimestamp, $"A message has the negative timestamp {message.Timestamp}.");
                batch.Append(message.Timestamp, message.Key, message.Value);
            }
        }
    }
}
