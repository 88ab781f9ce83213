namespace Barnabas.Transport.Sasl.Gssapi;

/// <summary>Runs GSS-API calls on a limited number of dedicated threads, because they block on files and the KDC.</summary>
internal sealed class GssThreads(int max)
{
    private readonly SemaphoreSlim _free = new(max);

    /// <summary>For services: a call reads the keytab and the replay cache.</summary>
    public static GssThreads Services { get; } = new(8);

    /// <summary>For clients: a call may wait for the key distribution center.</summary>
    public static GssThreads Clients { get; } = new(32);

    public async ValueTask<T> RunAsync<T>(Func<T> call, CancellationToken cancellationToken)
    {
        await _free.WaitAsync(cancellationToken);
        return await Start(call).WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Starts a call on a dedicated thread. That thread releases the concurrency permit, because the call keeps running after the caller stops waiting.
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
