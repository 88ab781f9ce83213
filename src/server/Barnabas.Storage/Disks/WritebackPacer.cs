namespace Barnabas.Storage.Disks;

/// <summary>
/// Starts the writeback of a directory's files in small steps, oldest first. Left alone, the kernel writes hundreds of megabytes at once, and an append
/// that needs a file system lock then waits behind that queue. Nothing here makes data durable. Thread-safe.
/// </summary>
/// <param name="directory">The full path of the directory.</param>
/// <param name="time">Measures the rate of writes.</param>
/// <param name="runInBackground">Queues work for the directory's writeback thread.</param>
internal sealed class WritebackPacer(string directory, TimeProvider time, Action<Action> runInBackground)
{
    /// <summary>The unit of writeback. A file's incomplete last block is left alone, because it is still being appended to.</summary>
    public const int BlockBytes = 256 * 1024;

    /// <summary>The complete blocks that may wait. The fewer files share them, the larger each write is.</summary>
    public const int MaxWaitingBytes = 4 * 1024 * 1024;

    /// <summary>The rate above which a directory is under a bulk load, for which CPU time matters more than a few milliseconds of latency.</summary>
    public const int BulkBytesPerSecond = 64 * 1024 * 1024;

    /// <summary>The further blocks that may wait during a bulk load. Larger writes take less CPU time per byte.</summary>
    public const int MaxBulkBytes = 44 * 1024 * 1024;

    private readonly string _prefix = Path.EndsInDirectorySeparator(directory) ? directory : directory + Path.DirectorySeparatorChar;
    private readonly Queue<DirtyRange> _waiting = [];
    private long _waitingBytes;
    private bool _isRunning;

    // A leaky bucket: the bytes written in excess of BulkBytesPerSecond. It drains gradually, so the end of a bulk load causes no burst.
    private double _bulkBytes;
    private long _lastBlockTimestamp = time.GetTimestamp();

    private bool IsOverLimit => _waitingBytes > MaxWaitingBytes + _bulkBytes;

    public bool Contains(string fullPath) => fullPath.StartsWith(_prefix, StringComparison.Ordinal);

    /// <summary>Records a write. Takes no lock unless it completes a block, and never waits for I/O.</summary>
    public void OnWritten(DirtyRange range, long position, int length)
    {
        var (start, end) = (position / BlockBytes * BlockBytes, (position + length) / BlockBytes * BlockBytes);
        if (start == end)
            return;
        try
        {
            if (Add(range, start, end))
                runInBackground(WriteBack);
        }
        catch (Exception e) when (e is OutOfMemoryException or ThreadStartException)
        {
            // The write itself has succeeded. The next complete block retries.
            lock (_waiting)
                _isRunning = false;
        }
    }

    /// <returns>Whether the caller must start <see cref="WriteBack"/>.</returns>
    private bool Add(DirtyRange range, long start, long end)
    {
        lock (_waiting)
        {
            var now = time.GetTimestamp();
            var drained = time.GetElapsedTime(_lastBlockTimestamp, now).TotalSeconds * BulkBytesPerSecond;
            (_bulkBytes, _lastBlockTimestamp) = (Math.Clamp(_bulkBytes + (end - start) - drained, 0, MaxBulkBytes), now);
            if (range.Length == 0)
                _waiting.Enqueue(range);
            else
                start = Math.Min(start, range.Start);
            _waitingBytes += end - start - range.Length;
            (range.Start, range.Length) = (start, end - start);
            if (_isRunning || !IsOverLimit)
                return false;
            return _isRunning = true;
        }
    }

    private void WriteBack()
    {
        while (TakeOldest() is var (range, start, length))
            range.StartWriteback(start, length);
    }

    private (DirtyRange Range, long Start, long Length)? TakeOldest()
    {
        lock (_waiting)
        {
            _isRunning = IsOverLimit;
            if (!_isRunning)
                return null;
            var range = _waiting.Dequeue();
            var taken = (range, range.Start, range.Length);
            _waitingBytes -= range.Length;
            range.Length = 0;
            return taken;
        }
    }

    /// <summary>The complete blocks of one file that wait for writeback. Guarded by the pacer's lock.</summary>
    /// <param name="startWriteback">Receives a position and a length. It must not throw.</param>
    internal sealed class DirtyRange(Action<long, long> startWriteback)
    {
        public Action<long, long> StartWriteback => startWriteback;

        public long Start { get; set; }

        public long Length { get; set; }
    }
}
