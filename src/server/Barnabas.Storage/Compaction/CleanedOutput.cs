using Barnabas.Protocol.Buffers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>Buffers batches and writes them to a segment in large chunks. Not thread-safe. Disposing releases the buffer without flushing it.</summary>
internal sealed class CleanedOutput(LogSegment segment, int bufferBytes, int indexIntervalBytes, LogServices services) : IDisposable
{
    private byte[] _buffer = ByteArrayPool.Instance.Rent(bufferBytes);
    private int _filled;

    public void Write(ReadOnlySpan<byte> batch)
    {
        // A rewritten batch can be larger than its source, because of the delete horizon or the compression level.
        if ((long)segment.Size + _filled + batch.Length > int.MaxValue)
            throw new InvalidDataException($"{segment.LogPath} would exceed 2 GiB: lower segment.bytes");
        if (_filled + batch.Length > _buffer.Length)
            Flush();
        if (batch.Length > _buffer.Length)
        {
            segment.Append(batch, indexIntervalBytes, services.NowMs);
            return;
        }
        batch.CopyTo(_buffer.AsSpan(_filled));
        _filled += batch.Length;
    }

    public void Flush()
    {
        if (_filled > 0)
            segment.Append(_buffer.AsSpan(0, _filled), indexIntervalBytes, services.NowMs);
        _filled = 0;
    }

    public void Dispose()
    {
        ByteArrayPool.Instance.Return(_buffer);
        _buffer = [];
    }
}
