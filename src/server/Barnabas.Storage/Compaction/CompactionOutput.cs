using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>The unfinished output segment of a compaction, whose files stay open between its steps. Thread-safe.</summary>
internal sealed class CompactionOutput(LogSegment segment)
{
    private readonly Lock _flushLock = new();

    public LogSegment Segment => segment;

    /// <summary>Flushes the batches. Runs without the log's locks.</summary>
    /// <exception cref="ObjectDisposedException">The output was closed.</exception>
    public void Flush()
    {
        lock (_flushLock)
            segment.FlushLog();
    }

    /// <summary>Closes the files of an aborted compaction, so that their directory can be renamed. The caller must not hold the append lock.</summary>
    public void Close()
    {
        segment.Dispose();
        // A flush in flight keeps its handle, and can outlast the retries of a rename. Other systems rename regardless.
        if (OperatingSystem.IsWindows())
            _flushLock.EnterScope().Dispose();
    }
}
