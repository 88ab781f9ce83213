using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>The offsets of a partition's first and last uncommitted record, and the <see cref="TransactionInput.NextAbort"/> count at the first one.</summary>
internal readonly record struct UncommittedRange(long First, long Last, long Aborts);

/// <summary>
/// Keeps a transaction from committing past the input of an aborted one. After an abort, the application may process the same records again, or seek. If it
/// reads on instead, its next offsets would skip those records. A producer may abort before it has been given any consumer, so the two compare a count of
/// the process's aborts.
/// </summary>
internal sealed class TransactionInput(SubscriptionState subscription)
{
    private static long s_aborts;

    private long _abortsAtLastRead;
    private bool _hasTransactions;

    /// <summary>Numbers an abort, which orders it among the reads of all consumers. Thread-safe.</summary>
    public static long NextAbort() => Interlocked.Increment(ref s_aborts);

    /// <summary>Call when the application receives records. Only the polling thread may call it.</summary>
    public void OnRead(PartitionState state, long first, long last)
    {
        _abortsAtLastRead = Volatile.Read(ref s_aborts);
        state.Uncommitted = state.Uncommitted is { } earlier && earlier.First < first ? earlier with { Last = last } : new(first, last, _abortsAtLastRead);
    }

    /// <summary>An application that seeks has chosen its positions.</summary>
    public void OnSeek()
    {
        lock (subscription.Gate)
        {
            foreach (var state in subscription.Assigned)
                state.Uncommitted = null;
        }
    }

    public void OnCommitted(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        lock (subscription.Gate)
        {
            foreach (var (partition, next) in offsets)
            {
                if (subscription.Find(partition) is { Uncommitted: { } range } state)
                    state.Uncommitted = next.Offset > range.Last ? null : range with { First = Math.Max(range.First, next.Offset) };
            }
        }
    }

    /// <summary>Call before the consumer's offsets are added to a transaction.</summary>
    /// <param name="abort">The number of the producer's last abort since its last commit, or zero.</param>
    /// <param name="initialization">The same for its initialization, which has aborted the transaction of any producer that it replaces.</param>
    /// <exception cref="InvalidOperationException">The consumer has read past the input of that transaction.</exception>
    public void RequireNoGap(long abort, long initialization)
    {
        lock (subscription.Gate)
        {
            (abort, _hasTransactions) = (_hasTransactions ? Math.Max(abort, initialization) : abort, true);
            if (
                _abortsAtLastRead >= abort
                && subscription.Assigned.FirstOrDefault(state => state.Uncommitted?.Aborts < abort) is { Uncommitted: { } range } skipped
            )
            {
                throw new InvalidOperationException(
                    $"The consumer has read on after an aborted transaction, so these offsets would skip its input, such as {skipped.Partition} "
                        + $"offset {range.First}. After an abort, Seek to the first record to process of each partition before you poll again."
                );
            }
        }
    }
}
