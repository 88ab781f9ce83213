namespace Barnabas.Broker.Tiering;

/// <summary>Limits the number of concurrent operations, in order of arrival. The limit can change. Thread-safe, and deterministic in a simulation.</summary>
internal sealed class AsyncLimiter(Func<int> limit)
{
    private readonly Queue<TaskCompletionSource> _waiters = [];
    private int _running;

    public async Task RunAsync(Func<Task> operation, CancellationToken cancellation)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiters)
        {
            _waiters.Enqueue(turn);
            Admit();
        }

        await using (cancellation.UnsafeRegister(static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), turn))
            await turn.Task;
        try
        {
            await operation();
        }
        finally
        {
            lock (_waiters)
            {
                _running--;
                Admit();
            }
        }
    }

    private void Admit()
    {
        while (_running < limit() && _waiters.TryDequeue(out var next))
            _running += next.TrySetResult() ? 1 : 0;
    }
}
