namespace Barnabas.Storage.Tiered;

/// <summary>The files that accompany a segment in remote storage.</summary>
internal enum IndexKind
{
    Offset,
    Timestamp,
    ProducerSnapshot,
    LeaderEpoch,
    Transaction,
}

/// <summary>A closed segment whose batches have been verified, with the content of its index files.</summary>
/// <param name="OpenLog">Opens a seekable stream of the batches. A read fails with an <see cref="IOException"/> once the segment has left the log.</param>
/// <param name="Indexes">The content of each file, by <see cref="IndexKind"/>. An empty transaction index is not stored.</param>
internal sealed record SegmentUpload(Func<Stream> OpenLog, IReadOnlyList<byte[]> Indexes);
