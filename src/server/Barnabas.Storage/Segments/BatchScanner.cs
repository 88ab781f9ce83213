using Barnabas.Protocol.Buffers;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Segments;

/// <summary>
/// Iterates over the batches of a segment file for recovery, replay and timestamp lookups. Uses one pooled buffer, which grows to fit the largest batch read.
/// Not thread-safe.
/// </summary>
internal sealed class BatchScanner : IDisposable
{
    private const int WindowBytes = 256 * 1024;

    private readonly IDiskFile _file;
    private readonly long _end;
    private byte[] _window;
    private long _windowStart;
    private int _windowLength;

    public BatchScanner(IDiskFile file, long start, long end, int windowBytes = WindowBytes)
    {
        _file = file;
        _end = end;
        NextPosition = start;
        _window = ByteArrayPool.Instance.Rent((int)Math.Clamp(end - start, BatchHeader.Size, windowBytes));
    }

    /// <summary>The file position of the current batch.</summary>
    public long Position { get; private set; }

    /// <summary>The file position of the next batch. After <see cref="MoveNext"/> returns false, the end of the last complete batch.</summary>
    public long NextPosition { get; private set; }

    /// <summary>The header of the current batch.</summary>
    public BatchHeader Header => new(_window.AsSpan((int)(Position - _windowStart), BatchHeader.Size));

    /// <summary>Advances to the next complete batch. Returns false at the end of the file or at invalid data.</summary>
    public bool MoveNext()
    {
        if (_end - NextPosition < BatchHeader.Size || !Load(NextPosition, BatchHeader.Size))
            return false;
        var header = new BatchHeader(_window.AsSpan((int)(NextPosition - _windowStart), BatchHeader.Size));
        var size = header.SizeInBytes;
        if (
            header.Magic < 2
            && size >= OldFormat.SmallestMessage
            && NextPosition + size <= _end
            && Load(NextPosition, size)
            && OldFormat.IsMessage(_window.AsSpan((int)(NextPosition - _windowStart), size))
        )
            throw new InvalidDataException(
                $"{_file.Path} contains messages of format v{header.Magic} at position {NextPosition}; Barnabas reads only format v2 (Kafka 0.11 and later)"
            );
        header = new BatchHeader(_window.AsSpan((int)(NextPosition - _windowStart), BatchHeader.Size));
        if (!header.IsWellFormed(_end - NextPosition))
            return false;
        Position = NextPosition;
        NextPosition += size;
        return true;
    }

    /// <summary>Reads the entire current batch. The result is valid until the next call.</summary>
    public ReadOnlyMemory<byte> ReadBatch()
    {
        var size = (int)(NextPosition - Position);
        return Load(Position, size)
            ? _window.AsMemory((int)(Position - _windowStart), size)
            : throw new IOException($"{_file.Path} ended inside the batch at position {Position}");
    }

    /// <summary>Whether the current batch's checksum is valid.</summary>
    public bool IsCrcValid()
    {
        var size = (int)(NextPosition - Position);
        return Load(Position, size) && IsCrcValid(_window.AsSpan((int)(Position - _windowStart), size));
    }

    /// <summary>Whether the checksum of a complete batch is valid.</summary>
    public static bool IsCrcValid(ReadOnlySpan<byte> batch) => Crc32C.Compute(batch[BatchHeader.AttributesPosition..]) == new BatchHeader(batch).Crc;

    public void Dispose()
    {
        var window = _window;
        _window = [];
        if (window.Length > 0)
            ByteArrayPool.Instance.Return(window);
    }

    private bool Load(long position, int size)
    {
        if (position >= _windowStart && position + size <= _windowStart + _windowLength)
            return true;
        if (size > _window.Length)
        {
            // Rent first, so that a failure does not leave a window that Dispose returns to the pool again.
            (var small, _window) = (_window, ByteArrayPool.Instance.Rent(size));
            ByteArrayPool.Instance.Return(small);
        }

        _windowStart = position;
        _windowLength = _file.Read(_window.AsSpan(0, (int)Math.Min(_window.Length, _end - position)), position);
        return _windowLength >= size;
    }
}
