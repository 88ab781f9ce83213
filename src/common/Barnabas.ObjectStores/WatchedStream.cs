namespace Barnabas.ObjectStores;

/// <summary>The body of an HTTP request or response. Restarts a timer for each asynchronous read or write. Disposes the stream and the timer.</summary>
internal sealed class WatchedStream(Stream inner, StallTimer timer, TimeSpan timeout) : Stream
{
    /// <summary>The maximum size of one write, which is the smallest progress that an upload can show.</summary>
    public const int WriteBytes = 64 * 1024;

    public override bool CanRead => inner.CanRead;

    public override bool CanSeek => false;

    public override bool CanWrite => inner.CanWrite;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        timer.Restart(timeout);
        using var registration = timer.Link(cancellationToken);
        try
        {
            return await inner.ReadAsync(buffer, timer.Token);
        }
        catch (Exception) when (timer.HasExpired && !cancellationToken.IsCancellationRequested)
        {
            throw timer.CreateException();
        }
    }

    // The token is the request's, which the timer cancels.
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (var start = 0; start < buffer.Length; start += WriteBytes)
        {
            timer.Restart(timeout);
            await inner.WriteAsync(buffer.Slice(start, Math.Min(WriteBytes, buffer.Length - start)), cancellationToken);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            timer.Dispose();
            inner.Dispose();
        }
        base.Dispose(disposing);
    }
}
