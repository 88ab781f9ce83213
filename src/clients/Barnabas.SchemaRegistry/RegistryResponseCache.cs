using System.Collections.Concurrent;

namespace Barnabas.SchemaRegistry;

/// <summary>Caches immutable registry responses. Concurrent lookups of a key share one request, and failures are not cached.</summary>
internal sealed class RegistryResponseCache<TKey, TAnswer>(int limit)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Lazy<Task<TAnswer>>> _responses = new();

    /// <summary>Gets or requests a value. <paramref name="cancellationToken"/> cancels the wait but not the shared request.</summary>
    public Task<TAnswer> GetAsync(TKey key, Func<Task<TAnswer>> ask, CancellationToken cancellationToken)
    {
        if (!_responses.TryGetValue(key, out var answer))
        {
            if (_responses.Count >= limit)
                _responses.Clear();
            answer = _responses.GetOrAdd(key, new Lazy<Task<TAnswer>>(() => DetachedTask.Start(() => AskAsync(key, ask))));
        }
        return answer.Value.WaitAsync(cancellationToken);
    }

    private async Task<TAnswer> AskAsync(TKey key, Func<Task<TAnswer>> ask)
    {
        try
        {
            return await ask();
        }
        catch
        {
            _responses.TryRemove(key, out _);
            throw;
        }
    }
}
