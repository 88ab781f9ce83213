using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Buffering;

/// <summary>
/// The limit on the total size of the rows that a task buffers. The spill directory's capacity is unknown and is shared with other programs. Each failed write
/// to that directory therefore halves the limit, until the task buffers only in memory. Not thread-safe.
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
