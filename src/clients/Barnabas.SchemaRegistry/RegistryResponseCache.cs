using System.Collections.Concurrent;

namespace Barnabas.SchemaRegistry;

/// <summary>Caches immutable registry responses. Concurrent lookups of a key share one request, and failures are not cached.</summary>
internal sealed class RegistryResponseCache<TKey, TResponse>(int limit)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Lazy<Task<TResponse>>> _responses = new();

    /// <summary>Gets or requests a value. <paramref name="cancellationToken"/> cancels the wait but not the shared request.</summary>
    public Task<TResponse> GetAsync(TKey key, Func<Task<TResponse>> fetch, CancellationToken cancellationToken)
    {
        if (!_responses.TryGetValue(key, out var response))
        {
            if (_responses.Count >= limit)
                _responses.Clear();
            response = _responses.GetOrAdd(key, new Lazy<Task<TResponse>>(() => DetachedTask.Start(() => FetchAsync(key, fetch))));
        }
        return response.Value.WaitAsync(cancellationToken);
    }

    private async Task<TResponse> FetchAsync(TKey key, Func<Task<TResponse>> fetch)
    {
        try
        {
            return await fetch();
        }
        catch
        {
            _responses.TryRemove(key, out _);
            throw;
        }
    }
}
