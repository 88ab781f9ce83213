using Barnabas.Streams.State;

namespace Barnabas.Streams.Tests;

/// <summary>Record caches reuse their memory after a commit, and the pool does not keep more than they use together.</summary>
public sealed class ChangePoolTests
{
    private const int Caches = 100;
    private const int Keys = 500;

    [Fact]
    public void Draining_a_cache_returns_its_hash_table_to_the_pool()
    {
        var pool = new ChangePool();
        var caches = Enumerable.Range(0, Caches).Select(_ => Filled(pool, Keys)).ToList();
        foreach (var cache in caches)
            cache.Drain(_ => { });
        var tables = RentAll(pool);
        Assert.Equal(Caches, tables.Count);
        Assert.All(tables, Assert.Empty);
    }

    [Fact]
    public void The_pool_retains_a_limited_number_of_large_hash_tables()
    {
        var pool = new ChangePool();
        var caches = new List<ChangeCache>();
        for (var count = 0; count < Caches; count++)
        {
            Filled(pool, 10 * Keys).Drain(_ => { });
            caches.Add(Filled(pool, 1));
        }
        foreach (var cache in caches)
            cache.Drain(_ => { });
        Assert.InRange(RentAll(pool).Count, 1, Caches / 10);
    }

    private static ChangeCache Filled(ChangePool pool, int keys)
    {
        var cache = new ChangeCache(pool);
        for (var key = 0; key < keys; key++)
            cache.Put(BitConverter.GetBytes(key), default);
        return cache;
    }

    private static List<HashSet<CachedChange>> RentAll(ChangePool pool)
    {
        var tables = new List<HashSet<CachedChange>>();
        while (pool.RentTable() is { } table)
            tables.Add(table);
        return tables;
    }
}
