namespace Barnabas.Broker.Apis;

/// <summary>Handles the elements of a request concurrently, but in batches, so that other clients' operations do not queue behind all of them.</summary>
internal static class FanOut
{
    private const int BatchSize = 256;

    /// <returns>The results, in the order of the elements.</returns>
    public static async Task<List<TResult>> SelectAsync<T, TResult>(IEnumerable<T> elements, Func<T, Task<TResult>> handle)
    {
        List<TResult> results = [];
        foreach (var batch in elements.Chunk(BatchSize))
            results.AddRange(await Task.WhenAll(batch.Select(handle)));
        return results;
    }
}
