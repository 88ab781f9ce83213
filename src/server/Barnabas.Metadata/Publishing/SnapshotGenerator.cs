using Barnabas.Metadata.Image;
using Barnabas.Raft;
using Microsoft.Extensions.Logging;

namespace Barnabas.Metadata.Publishing;

/// <summary>
/// Writes a metadata snapshot when the size or time threshold since the last snapshot is reached. Accessed only on the metadata loader's thread.
/// </summary>
/// <param name="raft">The Raft client that stores the snapshots.</param>
/// <param name="maxBytes">metadata.log.max.record.bytes.between.snapshots.</param>
/// <param name="maxInterval">metadata.log.max.snapshot.interval.ms; zero for no limit.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class SnapshotGenerator(IRaftClient raft, long maxBytes, TimeSpan maxInterval, TimeProvider time, ILogger logger)
{
    private long _bytes;
    private long _lastTimestamp = time.GetTimestamp();

    /// <summary>Resets the byte count and the interval after a snapshot.</summary>
    internal void Reset()
    {
        _bytes = 0;
        _lastTimestamp = time.GetTimestamp();
    }

    /// <summary>Counts appended bytes and writes a snapshot if a threshold is reached.</summary>
    internal void Appended(long bytes, MetadataImage image)
    {
        _bytes += bytes;
        if (image.IsEmpty || image.Features.MetadataVersion == 0)
            return;
        if (_bytes < maxBytes && (maxInterval == TimeSpan.Zero || time.GetElapsedTime(_lastTimestamp) < maxInterval))
            return;
        Reset();
        Write(image);
    }

    internal void Write(MetadataImage image)
    {
        var id = new OffsetAndEpoch(image.Provenance.LastContainedOffset + 1, image.Provenance.LastContainedEpoch);
        try
        {
            using var writer = raft.CreateSnapshot(id, image.Provenance.LastContainedLogTimeMs);
            if (writer is null)
                return;
            foreach (var record in image.ToRecords())
                writer.Append(MetadataRecordSerde.Serialize(record));
            writer.Freeze();
        }
        catch (IOException e)
        {
            // Not fatal: the log still has all records, and a snapshot only saves time and space.
            MetadataLoaderLogMessages.SnapshotFailed(logger, id, e);
        }
    }
}
