using System.Buffers.Binary;
using System.Security.Cryptography;
using Barnabas.Protocol.Buffers;
using Barnabas.Protocol.Records;

namespace Barnabas.ObjectStores.S3;

/// <summary>The content of one request: a range of a stream. Computes its checksums, and reports the bytes that are sent. Not thread-safe.</summary>
/// <param name="content">A seekable stream, which the caller owns.</param>
/// <param name="start">The position of the range.</param>
/// <param name="length">The size of the range.</param>
/// <param name="onSent">Called after each asynchronous read. The SDK reads synchronously only to sign the content.</param>
internal sealed class UploadStream(Stream content, long start, long length, Action<int> onSent) : Stream
{
    private const int ScanBytes = 256 * 1024;

    /// <summary>The failure of the source, which distinguishes it from one of the network; or null.</summary>
    public Exception? Failure { get; private set; }

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get; set; }

    /// <summary>Returns the value of <c>x-amz-checksum-crc32c</c>, and rewinds the stream.</summary>
    public async Task<string> ComputeCrc32CAsync(CancellationToken cancellationToken)
    {
        var crc = 0u;
        await ScanAsync(block => crc = Crc32C.Append(crc, block), cancellationToken);
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, crc);
        return Convert.ToBase64String(bytes);
    }

    /// <summary>Returns the value of <c>Content-MD5</c>, and rewinds the stream.</summary>
    public async Task<string> ComputeMd5Async(CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        await ScanAsync(hash.AppendData, cancellationToken);
        return Convert.ToBase64String(hash.GetHashAndReset());
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        content.Position = start + Position;
        var read = content.Read(buffer, offset, Limit(count));
        Position += read;
        return read;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await ReadSourceAsync(buffer, cancellationToken);
        onSent(read);
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = origin switch
        {
            SeekOrigin.Begin => offset,
            SeekOrigin.Current => Position + offset,
            _ => length + offset,
        };

    public override void Flush() { }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private int Limit(int count) => (int)Math.Clamp(length - Position, 0, count);

    private async ValueTask<int> ReadSourceAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // Reads and socket writes usually complete synchronously, so a whole object would otherwise occupy one thread.
        await Task.Yield();
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            content.Position = start + Position;
            var read = await content.ReadAsync(buffer[..Limit(buffer.Length)], cancellationToken);
            Position += read;
            return read;
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            Failure = error;
            throw;
        }
    }

    private async Task ScanAsync(Action<ReadOnlySpan<byte>> consume, CancellationToken cancellationToken)
    {
        var buffer = ByteArrayPool.Instance.Rent((int)Math.Clamp(length, 1, ScanBytes));
        try
        {
            Position = 0;
            while (await ReadSourceAsync(buffer, cancellationToken) is > 0 and var count)
                consume(buffer.AsSpan(0, count));
            Position = 0;
        }
        finally
        {
            ByteArrayPool.Instance.Return(buffer);
        }
    }
}
