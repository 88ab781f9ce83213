using System.Runtime.InteropServices;
using RocksDbSharp;

namespace Barnabas.Streams;

/// <summary>
/// Divides a memory budget among the open stores of an application. A quarter goes to their entry buffers. The rest is one block cache, which also holds
/// index and filter blocks and is charged for the memtables. Thread-safe.
/// </summary>
internal sealed class RocksDbBudget
{
    private const long MaxBufferBytes = 16 * 1024 * 1024;
    private const long MinBufferBytes = 16 * 1024;

    // Partitioned filters and indexes: a lookup reads one small block even if the filters of all stores are larger than the cache.
    private const string Defaults =
        "create_if_missing=true;compression=kLZ4Compression;compaction_style=kCompactionStyleUniversal;"
        + "write_buffer_size=16777216;max_write_buffer_number=3;arena_block_size=65536;memtable_max_range_deletions=64;"
        + "memtable_whole_key_filtering=true;memtable_prefix_bloom_size_ratio=0.001;"
        + "max_open_files=128;table_cache_numshardbits=0;max_file_opening_threads=1;allow_fallocate=false;"
        + "keep_log_file_num=2;max_log_file_size=1048576;stats_dump_period_sec=0;stats_persist_period_sec=0;"
        + "block_based_table_factory={cache_index_and_filter_blocks=true;index_type=kTwoLevelIndexSearch;partition_filters=true}";

    private readonly long _bytes;
    private readonly Cache _blockCache;
    private readonly DbOptions _options;
    private int _stores;

    public RocksDbBudget(long bytes)
    {
        _bytes = bytes;
        var cache = Cache.CreateLru((ulong)(bytes / 4 * 3));
        var shared = new DbOptions().SetBlockBasedTableFactory(
            new BlockBasedTableOptions().SetBlockCache(cache).SetFilterPolicy(BloomFilterPolicy.Create(10, false))
        );
        // Stores flush at their own share first. The manager alone would flush whichever store is written, however small its memtable is.
        var memtables = Native.Instance.rocksdb_write_buffer_manager_create_with_cache((nuint)(bytes / 8 * 3), cache.Handle, 0);
        Native.Instance.rocksdb_options_set_write_buffer_manager(shared.Handle, memtables);
        Native.Instance.rocksdb_write_buffer_manager_destroy(memtables);
        (_blockCache, _options) = (cache, With(shared, Defaults));
    }

    /// <summary>The usage of the block cache, including the memtables that it is charged for.</summary>
    public long BlockCacheBytes => (long)_blockCache.GetUsage();

    /// <summary>The size at which a store empties its entry buffer, and the size at which it flushes its memtable.</summary>
    public long BufferBytes { get; private set; }

    /// <summary>Applies an option string in RocksDB's syntax to a copy of the options.</summary>
    /// <exception cref="RocksDbException">The string is invalid.</exception>
    public static DbOptions With(DbOptions options, string changes)
    {
        var (changed, text) = (new DbOptions(), Marshal.StringToCoTaskMemUTF8(changes));
        try
        {
            Native.Instance.rocksdb_get_options_from_string(options.Handle, text, changed.Handle);
            GC.KeepAlive(options);
            return changed;
        }
        finally
        {
            Marshal.FreeCoTaskMem(text);
        }
    }

    /// <summary>The options of a database within this budget, with the application's option strings applied in order.</summary>
    public DatabaseOptions OptionsWith(params string?[] changes) =>
        new(changes.OfType<string>().Aggregate(_options, With), changes.Any(change => change?.Contains("table_factory", StringComparison.Ordinal) is true));

    /// <summary>Updates the number of open stores. Pass 1 when a store is opened and -1 when one is closed.</summary>
    public void AddStores(int count)
    {
        lock (_options)
        {
            _stores += count;
            BufferBytes = Math.Clamp(_bytes / 4 / Math.Max(1, _stores), MinBufferBytes, MaxBufferBytes);
        }
    }
}

/// <param name="Native">The options to open the database with.</param>
/// <param name="HasCustomTableFormat">Whether the application configures the table files, so that the store must not change their format.</param>
internal sealed record DatabaseOptions(DbOptions Native, bool HasCustomTableFormat);
