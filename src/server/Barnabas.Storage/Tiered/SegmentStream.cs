namespace Barnabas.Storage.Tiered;

/// <summary>A read-only stream over positioned reads of a segment. It keeps no file open, so it cannot block a rename or deletion. Not thread-safe.</summary>
internal sealed class SegmentStream(int length, Func<Memory<byte>, long, int> read, IoGate gate) : Stream
{
    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get; set; }

    public override int Read(byte[] buffer, int offset, int count) => ReadNext(buffer.AsMemory(offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var permit = await gate.EnterAsync(cancellationToken);
        return ReadNext(buffer);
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

    private int ReadNext(Memory<byte> buffer)
    {
        var count = (int)Math.Clamp(length - Position, 0, buffer.Length);
        if (count > 0 && read(buffer[..count], Position) != count)
            throw new EndOfStreamException($"The segment file is shorter than {length} bytes");
        Position += count;
        return count;
    }
}
