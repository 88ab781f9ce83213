namespace Barnabas.Connect.Threading;

/// <summary>Runs asynchronous calls one at a time, in the order of their submission. Thread-safe.</summary>
internal sealed class SerialQueue
{
    private Task _last = Task.CompletedTask;

    public async Task<T> RunAsync<T>(Func<Task<T>> call)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await Interlocked.Exchange(ref _last, done.Task);
            return await call();
        }
        finally
        {
            done.SetResult();
        }
    }

    public Task RunAsync(Func<Task> call) =>
        RunAsync(async () =>
        {
            await call();
            return true;
        });
}
