using System.Buffers.Binary;
using System.Security.Cryptography;
using Barnabas.Protocol.Buffers;
using Barnabas.Protocol.Records;

namespace Barnabas.Server.S3;

/// <summary>The content of one upload. Computes its checksums and reports each read, so that a stalled transfer is detected. Not thread-safe.</summary>
/// <param name="content">A seekable stream, which the caller owns.</param>
/// <param name="onProgress">Called after each read.</param>
internal sealed class UploadStream(Stream content, Action onProgress) : Stream
{
    public const int BlockBytes = 256 * 1024;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => content.Length;

    public override long Position
    {
        get => content.Position;
        set => content.Position = value;
    }

    /// <summary>Returns the value of <c>x-amz-checksum-crc32c</c>, and rewinds the stream.</summary>
    public async Task<string> ComputeCrc32CAsync(CancellationToken cancellation)
    {
        var crc = 0u;
        await ScanAsync(block => crc = Crc32C.Append(crc, block), cancellation);
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, crc);
        return Convert.ToBase64String(bytes);
    }

    /// <summary>Returns the value of <c>Content-MD5</c>, and rewinds the stream.</summary>
    public async Task<string> ComputeMd5Async(CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        await ScanAsync(hash.AppendData, cancellation);
        return Convert.ToBase64String(hash.GetHashAndReset());
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        var read = content.Read(buffer, offset, count);
        onProgress();
        return read;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // Reads and socket writes usually complete synchronously, so a whole segment would otherwise occupy one thread.
        await Task.Yield();
        cancellationToken.ThrowIfCancellationRequested();
        var read = await content.ReadAsync(buffer, cancellationToken);
        onProgress();
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override long Seek(long offset, SeekOrigin origin) => content.Seek(offset, origin);

    public override void Flush() { }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async Task ScanAsync(Action<ReadOnlySpan<byte>> consume, CancellationToken cancellation)
    {
        var buffer = ByteArrayPool.Instance.Rent((int)Math.Clamp(Length, 1, BlockBytes));
        try
        {
            Position = 0;
            while (await ReadAsync(buffer, cancellation) is > 0 and var count)
                consume(buffer.AsSpan(0, count));
            Position = 0;
        }
        finally
        {
            ByteArrayPool.Instance.Return(buffer);
        }
    }
}
