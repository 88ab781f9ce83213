namespace Barnabas.Storage.Producers;

/// <summary>
/// A producer whose transaction is being verified. The lowest sequence seen is kept, so that a later batch does not
/// overtake an earlier one whose verification has to be repeated. Guarded by the log's lock.
/// </summary>
internal sealed class VerificationState(long createdMs, int sequence, short epoch, bool supportsEpochBump)
{
    public VerificationGuard Guard { get; } = new();

    public long CreatedMs { get; } = createdMs;

    public int LowestSequence { get; private set; } = sequence;

    /// <summary>Whether the epoch is bumped for each transaction, which also resets the sequence numbers.</summary>
    public bool SupportsEpochBump { get; } = supportsEpochBump;

    /// <summary>The highest producer epoch being verified.</summary>
    public short Epoch { get; private set; } = epoch;

    public void UpdateLowestSequenceAndEpoch(int sequence, short epoch)
    {
        if (epoch > Epoch)
            (Epoch, LowestSequence) = (epoch, sequence);
        else if (epoch == Epoch)
            LowestSequence = Math.Min(LowestSequence, sequence);
    }
}
