using System.Collections.Concurrent;
using Barnabas.Protocol.Threading;

namespace Barnabas.SchemaRegistry;

/// <summary>Lets concurrent callers share one lookup per key, so that many waiting records cause one request. Results are not kept. Thread-safe.</summary>
internal sealed class SharedLookups<TKey, TResult>(Func<TKey, Task<TResult>> lookUp)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Lazy<Task<TResult>>> _running = new();

    public Task<TResult> GetAsync(TKey key) => _running.GetOrAdd(key, static (key, self) => new(() => self.Start(key)), this).Value;

    private Task<TResult> Start(TKey key)
    {
        var lookup = DetachedTask.Start(() => RunAsync(key));
        _ = ObserveAsync(lookup);
        return lookup;
    }

    private async Task<TResult> RunAsync(TKey key)
    {
        try
        {
            return await lookUp(key);
        }
        finally
        {
            _running.TryRemove(key, out _);
        }
    }

    // All callers may have stopped waiting by the time the lookup fails.
    private static async Task ObserveAsync(Task lookup)
    {
        OneThread.LeaveCallersContext();
        await lookup.Ended();
    }
}
