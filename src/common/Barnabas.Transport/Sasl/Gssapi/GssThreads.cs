namespace Barnabas.Transport.Sasl.Gssapi;

/// <summary>Runs GSS-API calls on a limited number of dedicated threads, because they block on files and the KDC.</summary>
internal sealed class GssThreads(int max)
{
    private readonly SemaphoreSlim _free = new(max);

    /// <summary>The threads for server-side calls, which read the keytab and the replay cache.</summary>
    public static GssThreads Services { get; } = new(8);

    /// <summary>The threads for client-side calls, which may wait for the key distribution center.</summary>
    public static GssThreads Clients { get; } = new(32);

    public async ValueTask<T> RunAsync<T>(Func<T> call, CancellationToken cancellationToken)
    {
        await _free.WaitAsync(cancellationToken);
        return await Start(call).WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Starts a call on a dedicated thread. The concurrency permit is released by that thread and not by the caller, because the call keeps running even if the
    /// caller stops waiting.
    /// </summary>
    private Task<T> Start<T>(Func<T> call)
    {
        try
        {
            return Task.Factory.StartNew(
                () =>
                {
                    try
                    {
                        return call();
                    }
                    finally
                    {
                        _free.Release();
                    }
                },
                CancellationToken.None,
                TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
                TaskScheduler.Default
            );
        }
        catch (TaskSchedulerException)
        {
            // The thread could not be created.
            _free.Release();
            throw;
        }
    }
}
