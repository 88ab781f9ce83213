namespace Barnabas.Storage.Producers;

/// <summary>The metadata of an appended batch, retained to detect duplicates.</summary>
internal readonly record struct BatchMetadata(int LastSequence, long LastOffset, int OffsetDelta, long Timestamp)
{
    public int FirstSequence => LastSequence >= OffsetDelta ? LastSequence - OffsetDelta : int.MaxValue - (OffsetDelta - LastSequence) + 1;

    public long FirstOffset => LastOffset - OffsetDelta;
}

/// <summary>A transaction that ended with a marker at <see cref="LastOffset"/>.</summary>
internal readonly record struct CompletedTransaction(long ProducerId, long FirstOffset, long LastOffset, bool IsAborted)
{
    public Indexes.AbortedTransaction ToIndexEntry(long lastStableOffset) => new(ProducerId, FirstOffset, LastOffset, lastStableOffset);
}
