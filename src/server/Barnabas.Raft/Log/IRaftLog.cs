namespace Barnabas.Raft.Log;

/// <summary>
/// The driver's interface to the metadata log. Used only on the Raft thread. A disk failure throws <see cref="IOException"/>, which is fatal to the node.
/// </summary>
internal interface IRaftLog : IDisposable
{
    /// <summary>The log start offset.</summary>
    long StartOffset { get; }

    /// <summary>The log end offset.</summary>
    long EndOffset { get; }

    /// <summary>The epoch of the last record, 0 for an empty log.</summary>
    int LastEpoch { get; }

    /// <summary>Returns the largest epoch not above the given one and its end offset, or null if there is none.</summary>
    OffsetAndEpoch? EndOffsetFor(int epoch);

    /// <summary>
    /// The end offset and epoch that the log is known to have reached. If the log now ends earlier, it has lost records that may be committed.
    /// </summary>
    OffsetAndEpoch RequiredEnd { get; }

    /// <summary>Whether the quorum had other voters when <see cref="RequiredEnd"/> was recorded.</summary>
    bool HadPeers { get; }

    /// <summary>The size of all segments in bytes.</summary>
    long SizeInBytes { get; }

    /// <summary>Appends whole batches whose offsets follow <see cref="EndOffset"/>.</summary>
    void Append(Memory<byte> batches, int epoch);

    /// <summary>Appends whole batches as a leader sent them, whose offsets follow <see cref="EndOffset"/>.</summary>
    void AppendAsFollower(ReadOnlyMemory<byte> batches, int epoch);

    /// <summary>Durably truncates the log to the offset at which it diverges from the leader's.</summary>
    void TruncateTo(long offset);

    /// <summary>Makes everything appended durable.</summary>
    void Flush();

    /// <summary>Reads complete batches starting at an offset. Returns at least one batch unless the offset is at the log end.</summary>
    ReadOnlyMemory<byte> Read(long offset, int maxBytes);

    /// <summary>Updates the high watermark. Retention never deletes records above it.</summary>
    void UpdateHighWatermark(long offset);

    /// <summary>Sets <see cref="RequiredEnd"/> to the end of the records that are both flushed and below the given committed offset.</summary>
    void RecordCommitted(long offset, bool hasPeers);

    /// <summary>Drops whole segments below the offset, which a snapshot covers.</summary>
    void DeleteBefore(long offset);

    /// <summary>Deletes all records and restarts the log at the offset. Used when a snapshot is ahead of the log.</summary>
    void TruncateFullyAndStartAt(long offset);
}
