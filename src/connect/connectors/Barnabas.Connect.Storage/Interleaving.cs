using System.Threading.Channels;

namespace Barnabas.Connect.Storage;

/// <summary>Runs asynchronous operations concurrently, but their code one piece at a time, so that they can share state without locks.</summary>
internal sealed class Interleaving : SynchronizationContext
{
    // Synchronous continuations keep the schedule of a simulation deterministic.
    private readonly Channel<(SendOrPostCallback Callback, object? State)> _ready = Channel.CreateUnbounded<(SendOrPostCallback, object?)>(
        new() { SingleReader = true, AllowSynchronousContinuations = true }
    );

    /// <summary>Runs an operation for each item, on the caller's threads. Waits for all of them even if one fails, and then throws the first failure.</summary>
    public static async Task ForEachAsync<T>(IEnumerable<T> items, int concurrency, Func<T, Task> operation)
    {
        var context = new Interleaving();
        using var slots = new SemaphoreSlim(concurrency);
        var all = Task.CompletedTask;
        context.Run(_ => all = RunAllAsync(), null);
        while (!all.IsCompleted)
        {
            var (callback, state) = await context._ready.Reader.ReadAsync();
            context.Run(callback, state);
        }
        await all;

        async Task RunAllAsync() => await Task.WhenAll(items.Select(RunAsync).ToList());

        async Task RunAsync(T item)
        {
            await slots.WaitAsync();
            try
            {
                await operation(item);
            }
            finally
            {
                slots.Release();
            }
        }
    }

    public override void Post(SendOrPostCallback d, object? state) => _ready.Writer.TryWrite((d, state));

    private void Run(SendOrPostCallback callback, object? state)
    {
        var previous = Current;
        SetSynchronizationContext(this);
        try
        {
            callback(state);
        }
        finally
        {
            SetSynchronizationContext(previous);
        }
    }
}
