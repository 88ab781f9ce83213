namespace Barnabas.ObjectStores;

/// <summary>The content of an upload, which reports how the store consumes it. Not thread-safe.</summary>
/// <param name="content">A seekable stream, which this one owns.</param>
/// <param name="onRead">Called with the position after each read. A store may read a range repeatedly, for a checksum or a retry.</param>
/// <param name="onQueued">Called when the upload begins and ends a wait for other uploads.</param>
internal sealed class ObservedContent(Stream content, Action<long> onRead, Action<bool> onQueued) : Stream
{
    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => content.Length;

    public override long Position
    {
        get => content.Position;
        set => content.Position = value;
    }

    public void SetQueued(bool isQueued) => onQueued(isQueued);

    public override int Read(byte[] buffer, int offset, int count) => Report(content.Read(buffer, offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Report(await content.ReadAsync(buffer, cancellationToken));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override long Seek(long offset, SeekOrigin origin) => content.Seek(offset, origin);

    public override void Flush() { }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            content.Dispose();
        base.Dispose(disposing);
    }

    private int Report(int count)
    {
        if (count > 0)
            onRead(content.Position);
        return count;
    }
}
