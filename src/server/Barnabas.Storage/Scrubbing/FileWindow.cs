using Barnabas.Protocol.Buffers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Scrubbing;

/// <summary>Reads until the buffer is full or the file ends, and returns the number of bytes read.</summary>
internal delegate int FileReader(Span<byte> buffer, long position);

/// <summary>
/// Reads a file that may be truncated or have unreadable blocks, through one buffer of a fixed size. It keeps no file open. Not thread-safe.
/// </summary>
internal sealed class FileWindow(FileReader read, long length, int windowBytes) : IDisposable
{
    public const int BlockBytes = 4096;

    // More read errors in one file indicate a failed disk.
    private const int MaxUnreadableBlocks = 64;

    private readonly List<long> _unreadable = [];
    private byte[] _buffer = ByteArrayPool.Instance.Rent(windowBytes);
    private long _start;
    private int _filled;
    private int _bytesRead;

    /// <summary>The expected length, or a lower one once a read has found the end of the file.</summary>
    public long Length { get; private set; } = length;

    /// <summary>Reads a segment through its own file handle. The caller keeps the segment in place during each read.</summary>
    public static FileWindow Of(LogSegment segment) =>
        new((buffer, position) => segment.LogFile().Read(buffer, position), segment.Size, SegmentVerifier.WindowBytes);

    /// <summary>Returns the number of bytes that were requested from the file since the last call.</summary>
    public int TakeBytesRead() => Interlocked.Exchange(ref _bytesRead, 0);

    /// <summary>
    /// Returns the buffered bytes from a position, which are valid until the next call. There are fewer than <paramref name="minBytes"/> only at the end of the
    /// file, of the buffer's capacity, or before an unreadable block.
    /// </summary>
    /// <exception cref="IOException">Too many blocks are unreadable, or the process is out of file descriptors.</exception>
    public ReadOnlySpan<byte> At(long position, int minBytes)
    {
        if (position >= Length)
            return default;
        if (position < _start || Math.Min(position + minBytes, Length) > _start + _filled)
            Load(position - (position % BlockBytes));
        return _buffer.AsSpan(0, _filled)[(int)Math.Min(position - _start, _filled)..];
    }

    public bool TryCopy(long position, Span<byte> destination)
    {
        while (!destination.IsEmpty && At(position, 1) is { IsEmpty: false } bytes)
        {
            var count = Math.Min(bytes.Length, destination.Length);
            bytes[..count].CopyTo(destination);
            destination = destination[count..];
            position += count;
        }

        return destination.IsEmpty;
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _buffer, []) is { Length: > 0 } buffer)
            ByteArrayPool.Instance.Return(buffer);
    }

    private void Load(long start)
    {
        (_start, _filled) = (start, 0);
        var wanted = (int)Math.Min(windowBytes, _unreadable.Where(block => block >= start).Append(Length).Min() - start);
        _bytesRead += wanted;
        for (var step = wanted; _filled < wanted; )
        {
            var count = Math.Min(step, wanted - _filled);
            try
            {
                var got = read(_buffer.AsSpan(_filled, count), start + _filled);
                _filled += got;
                if (got < count)
                    (Length, wanted) = (start + _filled, _filled);
            }
            catch (IOException e) when (!e.IsDiskFull() && _unreadable.Count < MaxUnreadableBlocks)
            {
                if (step <= BlockBytes)
                {
                    _unreadable.Add(start + _filled);
                    return;
                }

                step = BlockBytes;
            }
        }
    }
}
