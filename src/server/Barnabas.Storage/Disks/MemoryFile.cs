namespace Barnabas.Storage.Disks;

/// <summary>The sparse content of a <see cref="MemoryDisk"/> file. Unwritten blocks read as zeros and use no memory.</summary>
internal sealed class MemoryFile(TimeProvider time, MemoryDiskSpace space)
{
    internal const int BlockBytes = 16 * 1024;

    private readonly Lock _lock = new();
    private readonly List<byte[]?> _blocks = [];
    private MemoryDiskSpace _space = space;
    private long _length;

    public long Length
    {
        get
        {
            lock (_lock)
                return _length;
        }
    }

    public long LastModifiedMs { get; set; } = time.GetUtcNow().ToUnixTimeMilliseconds();

    public int Read(Span<byte> buffer, long position)
    {
        lock (_lock)
        {
            var total = (int)Math.Clamp(_length - position, 0, buffer.Length);
            for (var done = 0; done < total; )
            {
                var (block, at, count) = Locate(position + done, total - done);
                var target = buffer.Slice(done, count);
                if (block < _blocks.Count && _blocks[block] is { } bytes)
                    bytes.AsSpan(at, count).CopyTo(target);
                else
                    target.Clear();
                done += count;
            }

            return total;
        }
    }

    public void Write(ReadOnlySpan<byte> buffer, long position)
    {
        lock (_lock)
        {
            for (var done = 0; done < buffer.Length; )
            {
                var (block, at, count) = Locate(position + done, buffer.Length - done);
                while (_blocks.Count <= block)
                    _blocks.Add(null);
                if (_blocks[block] is not { } bytes)
                {
                    _space.Allocate();
                    _blocks[block] = bytes = new byte[BlockBytes];
                }

                buffer.Slice(done, count).CopyTo(bytes.AsSpan(at));
                done += count;
                _length = Math.Max(_length, position + done);
            }

            Touch();
        }
    }

    public void SetLength(long length)
    {
        lock (_lock)
        {
            var (block, at, _) = Locate(length, BlockBytes);
            if (length < _length && block < _blocks.Count)
            {
                // The truncated range must read as zeros if the file is extended again.
                _blocks[block]?.AsSpan(at).Clear();
                ReleaseBlocks(block + 1);
            }

            _length = length;
            Touch();
        }
    }

    /// <summary>Releases the disk space of a deleted file. Open handles can still read it.</summary>
    public void Unlink()
    {
        lock (_lock)
        {
            _space.Release(_blocks.Count(static block => block is not null));
            _space = MemoryDiskSpace.Unlimited;
        }
    }

    private void ReleaseBlocks(int from)
    {
        _space.Release(_blocks.Skip(from).Count(static block => block is not null));
        _blocks.RemoveRange(from, _blocks.Count - from);
    }

    private static (int Block, int At, int Count) Locate(long position, int maxBytes)
    {
        var at = (int)(position % BlockBytes);
        return ((int)(position / BlockBytes), at, Math.Min(maxBytes, BlockBytes - at));
    }

    private void Touch() => LastModifiedMs = time.GetUtcNow().ToUnixTimeMilliseconds();
}

/// <summary>Tracks the capacity and usage of a <see cref="MemoryDisk"/>, in blocks. Thread-safe.</summary>
internal sealed class MemoryDiskSpace
{
    public static readonly MemoryDiskSpace Unlimited = new() { Capacity = long.MaxValue };
    private long _used;

    public long Capacity { get; set; }

    public long FreeBlocks => Math.Max(0, Capacity - Interlocked.Read(ref _used));

    public void Allocate()
    {
        if (Interlocked.Increment(ref _used) <= Capacity)
            return;
        Interlocked.Decrement(ref _used);
        throw DiskExtensions.DiskFull("memory");
    }

    public void Release(int blocks) => Interlocked.Add(ref _used, -blocks);
}
