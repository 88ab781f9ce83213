namespace Barnabas.Storage;

/// <summary>
/// Limits how many request threads can be blocked on I/O for one log or one log directory. Additional requests wait asynchronously, in arrival order, until a
/// permit is free or the directory goes offline. Thread-safe, and lock-free while no request waits.
/// </summary>
/// <param name="maxThreads">The number of permits.</param>
/// <param name="directory">The directory whose failure ends all waits.</param>
/// <param name="outer">The directory's gate, which is entered after this one; null for that gate itself.</param>
internal sealed class IoGate(int maxThreads, LogDirectoryState directory, IoGate? outer = null)
{
    public static readonly int ThreadsPerLog = Math.Max(4, Environment.ProcessorCount);
    public static readonly int ThreadsPerDirectory = Math.Max(32, 2 * Environment.ProcessorCount);

    // The permits that have been handed to waiters.
    private readonly SemaphoreSlim _handovers = new(0);

    // If negative, the number of waiters for which no permit has been handed over.
    private int _free = maxThreads;

    /// <summary>Takes a permit, which must not be held across an await.</summary>
    /// <exception cref="KafkaStorageException">The directory went offline during the wait.</exception>
    public async ValueTask<Permit> EnterAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Decrement(ref _free) < 0)
            await WaitAsync(cancellationToken);
        try
        {
            if (outer is not null)
                await outer.EnterAsync(cancellationToken);
        }
        catch
        {
            Release();
            throw;
        }
        return new(this);
    }

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, directory.OfflineToken);
            await _handovers.WaitAsync(linked.Token);
        }
        catch (Exception error)
        {
            AbandonWait();
            if (error is OperationCanceledException)
                directory.EnsureOnline();
            throw;
        }
    }

    private void AbandonWait()
    {
        for (var spinner = default(SpinWait); ; spinner.SpinOnce(sleep1Threshold: -1))
        {
            var free = Volatile.Read(ref _free);
            if (free < 0 && Interlocked.CompareExchange(ref _free, free + 1, free) == free)
                return;
            // A permit has been handed to this waiter, or another thread is about to hand one over.
            if (free >= 0 && _handovers.Wait(0, CancellationToken.None))
            {
                Release();
                return;
            }
        }
    }

    private void Release()
    {
        if (Interlocked.Increment(ref _free) <= 0)
            _handovers.Release();
    }

    private void Exit()
    {
        outer?.Exit();
        Release();
    }

    public readonly struct Permit(IoGate gate) : IDisposable
    {
        public void Dispose() => gate.Exit();
    }
}
