using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using K4os.Compression.LZ4;
using K4os.Compression.LZ4.Encoders;

namespace Barnabas.Tests.Support;

/// <summary>Encodes batches, records and compressed frames piece by piece, including forms that <see cref="RecordBatchBuilder"/> never writes.</summary>
public static class RawBatches
{
    public const long Timestamp = 1_700_000_000_000;

    /// <summary>A batch with a valid length and checksum around any payload.</summary>
    public static byte[] Batch(ReadOnlySpan<byte> payload, int count, CompressionType compression)
    {
        byte[] batch = [.. new byte[RecordBatchLayout.HeaderBytes], .. payload];
        new RecordBatchHeader
        {
            Compression = compression,
            RecordCount = count,
            LastOffsetDelta = count - 1,
            BaseTimestamp = Timestamp,
            MaxTimestamp = Timestamp,
        }.Write(batch);
        return batch;
    }

    /// <summary>A record without attributes or a timestamp delta. The headers, if any, are encoded and start with their count.</summary>
    public static byte[] Record(int offsetDelta, byte[]? key, byte[]? value, byte[]? headers = null) =>
        Field([0, 0, .. Varint(offsetDelta), .. Field(key), .. Field(value), .. headers ?? [0]]);

    public static byte[] Field(byte[]? bytes) => [.. Varint(bytes?.Length ?? -1), .. bytes ?? []];

    public static byte[] Varint(long value)
    {
        List<byte> bytes = [];
        var rest = (ulong)((value << 1) ^ (value >> 63));
        for (; rest >= 0x80; rest >>= 7)
            bytes.Add((byte)(rest | 0x80));
        return [.. bytes, (byte)rest];
    }

    /// <summary>A message of format v0 or v1, without a key.</summary>
    public static byte[] LegacyMessage(byte magic, CompressionType compression, byte[] value)
    {
        byte[] body = [magic, (byte)compression, .. magic == 0 ? [] : BigEndian(Timestamp), .. BigEndian(-1)[4..], .. BigEndian(value.Length)[4..], .. value];
        return [.. BigEndian(0), .. BigEndian(body.Length + 4)[4..], .. BigEndian(Crc32.HashToUInt32(body))[4..], .. body];
    }

    public static byte[] Compress(CompressionType compression, ReadOnlySpan<byte> data)
    {
        using var buffer = new PooledBuffer(BufferPool.Shared, 0, Array.MaxLength);
        CompressionCodecs.Get(compression).Compress(data, buffer);
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>An LZ4 frame whose blocks each hold <paramref name="blockBytes"/> of the data.</summary>
    public static byte[] Lz4(byte[] data, Lz4Options options, int blockBytes = 64 * 1024)
    {
        byte[] descriptor =
        [
            (byte)(0x40 | (int)options),
            (byte)(blockBytes > 64 * 1024 ? 0x70 : 0x40),
            .. options.HasFlag(Lz4Options.ContentSize) ? BitConverter.GetBytes((long)data.Length) : [],
        ];
        List<byte> frame = [0x04, 0x22, 0x4d, 0x18, .. descriptor, (byte)(XxHash32.HashToUInt32(descriptor) >> 8)];
        var maxBlockBytes = Math.Max(Math.Min(blockBytes, data.Length), 1024);
        using var encoder = LZ4Encoder.Create(!options.HasFlag(Lz4Options.IndependentBlocks), LZ4Level.L00_FAST, maxBlockBytes);
        var block = new byte[LZ4Codec.MaximumOutputSize(maxBlockBytes)];
        foreach (var chunk in data.Chunk(blockBytes))
        {
            var action = encoder.TopupAndEncode(chunk, block, forceEncode: true, allowCopy: true, out _, out var length);
            frame.AddRange([.. BitConverter.GetBytes(length | (action == EncoderAction.Copied ? int.MinValue : 0)), .. block[..length]]);
            if (options.HasFlag(Lz4Options.BlockChecksums))
                frame.AddRange(BitConverter.GetBytes(XxHash32.HashToUInt32(block.AsSpan(0, length))));
        }
        return [.. frame, 0, 0, 0, 0, .. options.HasFlag(Lz4Options.ContentChecksum) ? BitConverter.GetBytes(XxHash32.HashToUInt32(data)) : []];
    }

    /// <summary>A zstd frame without a content size, as a streaming compressor writes it.</summary>
    public static byte[] ZstdStream(ReadOnlySpan<byte> data, int windowLog, bool hasChecksum = false)
    {
        using var frame = new MemoryStream();
        using (var stream = new ZstandardStream(frame, new ZstandardCompressionOptions { WindowLog2 = windowLog, AppendChecksum = hasChecksum }))
        {
            stream.Write(data);
            stream.Flush();
        }
        return frame.ToArray();
    }

    /// <summary>Changes the window that a frame of <see cref="ZstdStream"/> declares.</summary>
    public static byte[] WithWindowLog(byte[] frame, int windowLog) => [.. frame[..5], (byte)((windowLog - 10) << 3), .. frame[6..]];

    private static byte[] BigEndian(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }
}

/// <summary>The flags of an LZ4 frame.</summary>
[Flags]
public enum Lz4Options
{
    LinkedBlocks = 0,
    ContentChecksum = 0x04,
    ContentSize = 0x08,
    BlockChecksums = 0x10,
    IndependentBlocks = 0x20,
}
