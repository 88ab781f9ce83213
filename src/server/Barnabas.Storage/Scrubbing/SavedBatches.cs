using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Scrubbing;

/// <summary>
/// Finds the valid batches that recovery moved to <c>.damaged</c> files when it truncated a follower's log. If the leader's copy of such a batch is corrupt,
/// the saved one may be the last intact copy. The follower's next fetch compares the leader epochs, and truncates appended batches that the leader never had.
/// </summary>
internal static class SavedBatches
{
    /// <summary>Passes each saved batch that continues the log to an action that appends it. Blocks while it reads all saved files.</summary>
    /// <returns>Whether there was such a batch.</returns>
    public static bool Restore(UnifiedLog log, IDisk disk, Action<ReadOnlyMemory<byte>> append, CancellationToken cancellation)
    {
        var start = log.LogEndOffset;
        foreach (var entry in disk.List(log.Directory).Where(static entry => LogFileNames.HasSuffix(entry.Name, LogFileNames.DamagedSuffix)))
        {
            var (path, size) = (Path.Combine(log.Directory, entry.Name), (int)Math.Min(entry.Length, int.MaxValue));
            using var file = new FileWindow((buffer, position) => disk.ReadUncached(path, buffer, position), size, SegmentVerifier.WindowBytes);
            foreach (var _ in new SegmentScan(file, size, 0, long.MaxValue, static _ => null).Steps(OnBatch))
                cancellation.ThrowIfCancellationRequested();

            void OnBatch(ScannedBatch batch, bool followsDamage)
            {
                if (batch.BaseOffset != log.LogEndOffset || batch.Epoch < log.LatestEpoch)
                    return;
                var bytes = new byte[batch.Size];
                if (file.TryCopy(batch.Position, bytes) && BatchScanner.IsCrcValid(bytes))
                    append(bytes);
            }
        }

        return log.LogEndOffset > start;
    }
}
