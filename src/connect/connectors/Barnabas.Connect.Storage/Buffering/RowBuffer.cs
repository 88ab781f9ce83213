namespace Barnabas.Connect.Storage.Buffering;

/// <summary>The totals of all buffers of a task.</summary>
internal sealed class BufferUsage
{
    public long MemoryBytes { get; set; }

    /// <summary>The size of the rows in memory and on disk.</summary>
    public long RowBytes { get; set; }

    public int Files { get; set; }

    public long SpilledChunks { get; set; }
}

/// <summary>
/// The encoded rows of one output file, in chunks that each hold whole rows. Chunks start small, so that thousands of open files cost little, and stay
/// below the large object heap. Not thread-safe.
/// </summary>
internal sealed class RowBuffer(SpillFile spill, BufferUsage usage)
{
    private const int MinChunkBytes = 256;
    private const int MaxChunkBytes = 64 << 10;

    private readonly List<(long Position, int Length)> _spilled = [];
    private readonly Queue<ArraySegment<byte>> _full = [];
    private byte[] _current = [];
    private int _used;

    public long Length { get; private set; }

    public bool IsSpilled => _spilled.Count > 0;

    public void Append(ReadOnlySpan<byte> row)
    {
        if (row.Length > _current.Length - _used)
        {
            var size = Math.Max(row.Length, Math.Clamp(_current.Length * 2, MinChunkBytes, MaxChunkBytes));
            CloseChunk();
            _current = GC.AllocateUninitializedArray<byte>(size);
            usage.MemoryBytes += size;
        }

        row.CopyTo(_current.AsSpan(_used));
        _used += row.Length;
        Length += row.Length;
        usage.RowBytes += row.Length;
    }

    /// <summary>Moves the rows to disk. If it fails, no row is lost.</summary>
    public void Spill()
    {
        CloseChunk();
        while (_full.TryPeek(out var chunk))
        {
            _spilled.Add((spill.Append(chunk), chunk.Count));
            usage.SpilledChunks++;
            usage.MemoryBytes -= _full.Dequeue().Array!.Length;
        }
    }

    /// <summary>Returns the chunks in order. Each is valid until the next one is requested.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ReadChunks()
    {
        var buffer = _spilled.Count == 0 ? [] : new byte[_spilled.Max(chunk => chunk.Length)];
        foreach (var (position, length) in _spilled)
        {
            spill.Read(position, buffer.AsSpan(0, length));
            yield return buffer.AsMemory(0, length);
        }

        foreach (var chunk in _full)
            yield return chunk;
        yield return _current.AsMemory(0, _used);
    }

    /// <summary>Discards the rows.</summary>
    public void Release()
    {
        CloseChunk();
        while (_full.TryDequeue(out var chunk))
            usage.MemoryBytes -= chunk.Array!.Length;
        usage.SpilledChunks -= _spilled.Count;
        _spilled.Clear();
        usage.RowBytes -= Length;
        Length = 0;
    }

    private void CloseChunk()
    {
        if (_used > 0)
            _full.Enqueue(new ArraySegment<byte>(_current, 0, _used));
        (_current, _used) = ([], 0);
    }
}
