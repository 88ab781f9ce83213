using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Buffering;

/// <summary>
/// The size of the rows that a task may buffer. The capacity of the spill directory is unknown and shared with other programs, so each failure to write
/// there halves the limit, until the task needs no disk at all. Not thread-safe.
/// </summary>
internal sealed class BufferLimit(BufferUsage usage, long memoryBytes, ILogger logger)
{
    // Keeps a file below S3's 5 GB limit for a copy.
    private const long InitialBytes = 2L << 30;
    private const long MaxMemoryOnlyBytes = 256 << 20;

    public long Bytes { get; private set; } = InitialBytes;

    /// <summary>Whether files are committed instead of spilled, and are encoded in memory.</summary>
    public bool IsMemoryOnly => Bytes == MinBytes;

    private long MinBytes => Math.Min(memoryBytes, MaxMemoryOnlyBytes);

    public void Reduce(IOException spillFailure)
    {
        Bytes = Math.Max(MinBytes, Math.Min(Bytes, usage.RowBytes) / 2);
        StorageLogMessages.SpillFailed(logger, spillFailure.Message, Bytes);
    }
}
