namespace Barnabas.Client.Memory;

/// <summary>
/// The memory for the data that the services of one process hold. A request claims what it needs, and is rejected if that is not available. Long-running tasks
/// cannot be rejected, so they get equal shares of the rest. Thread-safe.
/// </summary>
internal sealed class MemoryBudget(long bytes)
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly HashSet<Claim> _claims = [];
    private volatile MemoryShare[] _shares = [];
    private volatile bool _hasBroker;
    private long _storedBytes;
    private long _claimedBytes;

    /// <summary>The heap limit of this process: the configured one, or three quarters of a container's limit, or the physical memory.</summary>
    public static long HeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>A third of the heap limit. The rest is for <see cref="Loans"/>, idle pooled arrays, the services' other state, and garbage.</summary>
    public static MemoryBudget OfProcess => field ?? LazyInitializer.EnsureInitialized(ref field, static () => new(HeapBytes / 3));

    public long Bytes => _hasBroker ? bytes / 4 * 3 : bytes;

    /// <summary>The limit on <see cref="SetStored"/>.</summary>
    public long MaxStoredBytes => Bytes / 2;

    /// <summary>The limit on all claims together. A quarter of the budget is kept for tasks, if there are any.</summary>
    public long MaxClaimedBytes => Bytes - (_shares.Length == 0 ? 0 : Bytes / 4) - Math.Min(Volatile.Read(ref _storedBytes), MaxStoredBytes);

    /// <summary>The current size of each share. It is at most an eighth of the budget, because a blocked task cannot release what it holds.</summary>
    public long ShareBytes => Math.Max(Bytes - Volatile.Read(ref _storedBytes) - Volatile.Read(ref _claimedBytes), Bytes / 4) / Math.Max(8, _shares.Length);

    public MemoryLoans Loans => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(this));

    /// <summary>Leaves a quarter of the budget to a broker in this process. Call it before the services start.</summary>
    public void ShareWithBroker() => _hasBroker = true;

    /// <summary>Sets the size of the data that stays in memory, such as a registry's schemas.</summary>
    public void SetStored(long size) => Volatile.Write(ref _storedBytes, size);

    /// <summary>Adds to the claims, or releases a negative amount. Returns false if they now exceed their limit.</summary>
    public bool AddClaimed(long size) => Interlocked.Add(ref _claimedBytes, size) <= MaxClaimedBytes;

    /// <summary>
    /// Waits for memory, and returns null on a timeout. One such claim is always granted, because the callers that wait may hold the rest of the budget.
    /// </summary>
    public async ValueTask<IDisposable?> ClaimAsync(long size, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var startedAt = time.GetTimestamp(); ; await Task.Delay(RetryDelay, time, cancellationToken))
        {
            lock (_gate)
            {
                if (_claims.Count == 0 || Volatile.Read(ref _claimedBytes) + size <= MaxClaimedBytes)
                {
                    var claim = new Claim(this, size);
                    _claims.Add(claim);
                    AddClaimed(size);
                    return claim;
                }
            }

            if (time.GetElapsedTime(startedAt) >= timeout)
                return null;
        }
    }

    /// <summary>Adds a share, which makes the others smaller.</summary>
    public MemoryShare Join(TimeProvider time)
    {
        var share = new MemoryShare(this, time);
        lock (_gate)
            _shares = [.. _shares, share];
        foreach (var other in _shares)
            other.Borrower?.Shrink();
        return share;
    }

    public void Leave(MemoryShare share)
    {
        lock (_gate)
            _shares = Array.FindAll(_shares, other => other != share);
    }

    private sealed class Claim(MemoryBudget budget, long size) : IDisposable
    {
        public void Dispose()
        {
            lock (budget._gate)
            {
                if (budget._claims.Remove(this))
                    budget.AddClaimed(-size);
            }
        }
    }
}
