using System.Threading.Channels;

namespace Barnabas.Connect.Storage;

/// <summary>Runs asynchronous operations concurrently, but their code one piece at a time, so that they can share state without locks.</summary>
internal sealed class Interleaving : SynchronizationContext
{
    // Synchronous continuations keep the schedule of a simulation deterministic.
    private readonly Channel<(SendOrPostCallback Callback, object? State)> _ready = Channel.CreateUnbounded<(SendOrPostCallback, object?)>(
        new() { SingleReader = true, AllowSynchronousContinuations = true }
    );

    private readonly SynchronizationContext _outer = Current ?? new();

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
        context._ready.Writer.Complete();
        while (context._ready.Reader.TryRead(out var late))
            context.Post(late.Callback, late.State);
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

    // Work that an operation has started without awaiting it, such as a dead letter, continues in the caller's context.
    public override void Post(SendOrPostCallback d, object? state)
    {
        if (!_ready.Writer.TryWrite((d, state)))
            _outer.Post(d, state);
    }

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
