using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Raft;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Metadata.Publishing;

/// <summary>
/// Starts a metadata snapshot when the size or time threshold since the last one is reached. Called only on the metadata loader's thread. The records are
/// written on a dedicated thread, one snapshot at a time, so that publishing continues meanwhile. A failure is logged and is not fatal: the log still has all
/// records, and a snapshot only saves time and space.
/// </summary>
internal sealed class SnapshotGenerator(IRaftClient raft, MetadataLoaderOptions options, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private readonly EventLoop _loop = new("metadata-snapshots", time, options.OwnThread);
    private long _bytes;
    private long _lastTimestamp = time.GetTimestamp();
    private volatile bool _isWriting;

    private bool IsDue =>
        _bytes >= options.MaxBytesBetweenSnapshots
        || (options.MaxSnapshotInterval != TimeSpan.Zero && time.GetElapsedTime(_lastTimestamp) >= options.MaxSnapshotInterval);

    /// <summary>Resets the byte count and the interval after a snapshot.</summary>
    internal void Reset()
    {
        _bytes = 0;
        _lastTimestamp = time.GetTimestamp();
    }

    internal void Appended(long bytes) => _bytes += bytes;

    /// <summary>Starts a snapshot of the image if a threshold is reached and the previous snapshot has finished.</summary>
    internal void WriteIfDue(MetadataImage image)
    {
        if (image.IsEmpty || image.Features.MetadataVersion == 0 || _isWriting || !IsDue)
            return;
        Reset();
        if (Create(image.Provenance) is not { } writer)
            return;
        _isWriting = true;
        // The thread starts with the first snapshot, so that it adds nothing to the startup.
        _loop.Start();
        _loop.Post(() => Write(image, writer));
        if (!options.OwnThread)
            _loop.RunPending();
    }

    /// <summary>Waits for a snapshot that is in progress.</summary>
    public async ValueTask DisposeAsync()
    {
        _loop.Close();
        if (!options.OwnThread)
            _loop.RunPending();
        await _loop.Completion.Ended();
        _loop.Dispose();
    }

    // On the loader's thread, because the header needs the voters at this offset, which a snapshot from the leader can replace later.
    private SnapshotWriter? Create(MetadataProvenance provenance)
    {
        var id = new OffsetAndEpoch(provenance.LastContainedOffset + 1, provenance.LastContainedEpoch);
        try
        {
            return raft.CreateSnapshot(id, provenance.LastContainedLogTimeMs);
        }
        catch (Exception e) when (e is IOException or OutOfMemoryException)
        {
            MetadataLoaderLogMessages.SnapshotFailed(logger, id, e);
            return null;
        }
    }

    private void Write(MetadataImage image, SnapshotWriter writer)
    {
        try
        {
            using (writer)
            {
                using var buffer = new MessageWriter();
                image.Write(record => writer.Append(MetadataRecordSerde.Serialize(record, buffer)));
                writer.Freeze();
            }
        }
#pragma warning disable CA1031 // An exception would stop the loop, and with it all later snapshots.
        catch (Exception e)
#pragma warning restore CA1031
        {
            MetadataLoaderLogMessages.SnapshotFailed(logger, writer.Id, e);
        }
        finally
        {
            _isWriting = false;
        }
    }
}
