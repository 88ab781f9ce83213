namespace Barnabas.Storage;

/// <summary>
/// Limits how many request threads can be blocked on I/O for one log or one log directory. Additional requests wait asynchronously, in arrival order, until a
/// permit is free or the directory goes offline. Thread-safe.
/// </summary>
/// <param name="maxThreads">The number of permits.</param>
/// <param name="directory">The directory whose failure ends all waits.</param>
/// <param name="outer">The directory's gate, which is entered after this one; null for that gate itself.</param>
internal sealed class IoGate(int maxThreads, LogDirectoryState directory, IoGate? outer = null)
{
    public static readonly int ThreadsPerLog = Math.Max(4, Environment.ProcessorCount);
    public static readonly int ThreadsPerDirectory = Math.Max(32, 2 * Environment.ProcessorCount);

    private readonly SemaphoreSlim _permits = new(maxThreads);

    /// <summary>Takes a permit, which must not be held across an await.</summary>
    /// <exception cref="KafkaStorageException">The directory went offline during the wait.</exception>
    public async ValueTask<Permit> EnterAsync(CancellationToken cancellationToken)
    {
        if (!await _permits.WaitAsync(0, CancellationToken.None))
            await WaitAsync(cancellationToken);
        try
        {
            if (outer is not null)
                await outer.EnterAsync(cancellationToken);
        }
        catch
        {
            _permits.Release();
            throw;
        }
        return new(this);
    }

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, directory.OfflineToken);
        try
        {
            await _permits.WaitAsync(linked.Token);
        }
        catch (OperationCanceledException)
        {
            directory.EnsureOnline();
            throw;
        }
    }

    private void Exit()
    {
        outer?.Exit();
        _permits.Release();
    }

    public readonly struct Permit(IoGate gate) : IDisposable
    {
        public void Dispose() => gate.Exit();
    }
}
