using Barnabas.Client.Memory;

namespace Barnabas.Client.Consumer.Fetching;

/// <summary>
/// Borrows the memory by which a consumer's poll exceeds its share. The size of the records is unknown until they are decompressed, so each poll first borrows
/// enough for a large batch, and then keeps only what it uses. The caller must release the records of a poll before the next one. Used by the polls.
/// </summary>
internal sealed class PollLoan(ConsumerContext context, Fetcher fetcher, MemoryShare share) : IMemoryBorrower
{
    private const long LargePollBytes = 16 * 1024 * 1024;

    private bool _isHolding;
    private bool _isWaiting;
    private bool _wasLarge;

    /// <summary>Returns false if the poll must wait. Otherwise, <see cref="End"/> must follow.</summary>
    public bool TryBegin()
    {
        var neededBytes = fetcher.HasRecords ? LargePollBytes - share.Bytes : 0;

        // The loan continues while its batch is read, because a released batch is decompressed again from its start.
        if (neededBytes <= 0 ? _isHolding || _isWaiting : _isHolding && ExcessOfBatches() == 0)
            share.Loans.Repay(share);
        _isWaiting = neededBytes > 0 && !share.Loans.TryBorrow(share, neededBytes, _wasLarge);
        _isHolding = neededBytes > 0 && !_isWaiting;
        return !_isWaiting;
    }

    /// <param name="polledBytes">The size of the records that the poll returns.</param>
    public void End(long polledBytes)
    {
        if (polledBytes == 0)
            fetcher.ShrinkIfPaused();
        var excessBytes = (Math.Max(0, polledBytes - (2 * context.Options.MaxPollBytes)) * MemoryShare.RecordExpansion) + ExcessOfBatches();
        if (excessBytes > 0)
            share.Loans.Resize(share, excessBytes);
        else if (_isHolding)
            share.Loans.Repay(share);
        _isHolding = _wasLarge = excessBytes > 0;
    }

    public void OnLent() => context.Signal.Set();

    public void Shrink() => fetcher.Shrink();

    private long ExcessOfBatches() => fetcher.DecompressedBytes is var bytes && bytes > context.Options.FetchMemoryBytes / 2 ? bytes : 0;
}
