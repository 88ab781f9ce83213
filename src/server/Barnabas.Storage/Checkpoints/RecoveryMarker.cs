using System.Globalization;

namespace Barnabas.Storage.Checkpoints;

/// <summary>
/// A file in a partition directory that makes the next start verify the whole log. The file stores the flushed offset and the log start offset, because the
/// log directory's checkpoints drop these offsets while the log is offline. Apache Kafka ignores the file.
/// </summary>
/// <param name="FlushedOffset">All records below this offset were flushed.</param>
/// <param name="LogStartOffset">The log start offset.</param>
internal sealed record RecoveryMarker(long FlushedOffset, long LogStartOffset)
{
    /// <summary>The name of the marker file that indicates that recovery of flushed segments has started but has not completed successfully.</summary>
    public const string RecoveryRequired = "recovery-required";

    /// <summary>The name of the <see cref="CorruptionMarker"/>.</summary>
    public const string CorruptionDetected = "corruption-detected";

    /// <summary>The name of the marker file that an operator creates to make recovery remove the damaged bytes and keep every valid batch.</summary>
    public const string SkipCorruptBatches = "skip-corrupt-batches";

    /// <summary>Reads a marker; null if there is none. A damaged marker still requires verification.</summary>
    public static RecoveryMarker? Read(IDisk disk, string path)
    {
        if (!disk.FileExists(path))
            return null;
        return
            disk.ReadAllText(path).Split(' ', StringSplitOptions.TrimEntries) is [var first, var second]
            && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var flushed)
            && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var start)
            ? new RecoveryMarker(flushed, start)
            : new RecoveryMarker(0, 0);
    }

    public void Write(IDisk disk, string path) =>
        disk.WriteAtomically(path, string.Create(CultureInfo.InvariantCulture, $"{FlushedOffset} {LogStartOffset}\n"));
}
