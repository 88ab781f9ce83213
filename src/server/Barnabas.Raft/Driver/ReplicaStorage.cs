using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;

namespace Barnabas.Raft.Driver;

/// <summary>
/// The metadata log, its snapshots and the voter sets that they contain. The log belongs to the Raft thread; the snapshots and the voter history are
/// thread-safe.
/// </summary>
internal sealed class ReplicaStorage(string directory, VoterSet staticVoters, IRaftLog log, IDisk disk, BufferPool decompression)
{
    internal IRaftLog Log { get; } = log;

    internal SnapshotStore Snapshots { get; } = new(disk, directory, decompression);

    internal VoterSetHistory VoterHistory { get; } = new(staticVoters);

    internal BufferPool Decompression { get; } = decompression;

    internal int LastEpoch => Math.Max(Log.LastEpoch, Snapshots.Latest?.Epoch ?? 0);

    internal OffsetAndEpoch LogEnd => new(Log.EndOffset, LastEpoch);

    /// <summary>Returns the offset to which the local log must be truncated, given the diverging epoch and that epoch's end offset on the leader.</summary>
    internal long TruncationOffset(OffsetAndEpoch diverging) =>
        Log.EndOffsetFor(diverging.Epoch) is not { } own ? Log.StartOffset
        : own.Epoch == diverging.Epoch ? Math.Min(own.Offset, diverging.Offset)
        : own.Offset;

    /// <summary>Copies the log and its snapshots to a stray directory, and returns its path. The name depends only on the end of the log.</summary>
    internal string CopyLog() => MetadataLogCopy.Create(disk, directory, FormattableString.Invariant($"{LogEnd.Offset:x16}{LogEnd.Epoch:x16}"));

    /// <summary>Reads the voter history from the latest snapshot, if any, and from the log after it.</summary>
    internal void LoadVoters(SnapshotReader? snapshot)
    {
        if (snapshot is { Id: var id })
        {
            var offset = id == OffsetAndEpoch.Bootstrap ? VoterSetHistory.BootstrapOffset : id.Offset - 1;
            if (snapshot.KRaftVersion > 0)
                VoterHistory.AddVersion(offset, snapshot.KRaftVersion);
            if (snapshot.Voters is { } voters)
                VoterHistory.AddVoters(offset, voters);
        }
        ReadControlRecords(Math.Max(Log.StartOffset, snapshot?.Id.Offset ?? 0));
    }

    /// <summary>Applies the log's control records to the voter history, starting at an offset.</summary>
    internal void ReadControlRecords(long from)
    {
        for (var offset = from; offset < Log.EndOffset; )
        {
            var bytes = Log.Read(offset, MetadataPartition.MaxReadBytes);
            if (bytes.IsEmpty)
                break;
            foreach (var batch in RecordBatches.EnumerateComplete(bytes))
            {
                if (batch.IsControl)
                {
                    foreach (var record in batch.Records(Decompression))
                        KRaftControl.Apply(record, record.Offset, VoterHistory);
                }
                offset = batch.NextOffset;
            }
        }
    }
}
