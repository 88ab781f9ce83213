using System.Text;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Tests;

/// <summary>The RocksDB engine, without a topology.</summary>
public sealed class DiskStoreTests : IDisposable
{
    private const int Megabyte = 1024 * 1024;

    private static readonly StoreSpec Orders = new("shop", "0_0", "orders");

    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-stores-").FullName;

    private string Root => Path.Combine(_folder, "shop", "0_0", "orders");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(20_000, "false")]
    [InlineData(400_000, "true")]
    public void Only_a_large_store_partitions_its_filters(int keys, string isPartitioned)
    {
        using var disk = Open(Orders with { MemoryBytes = Megabyte });
        for (var key = 0; key < keys; key++)
            disk.Put(BitConverter.GetBytes(key), [1], key);

        var options = File.ReadAllText(Directory.GetFiles(Root, "OPTIONS-*", SearchOption.AllDirectories).Max()!);
        Assert.Contains($"partition_filters={isPartitioned}", options);
        Assert.Contains("cache_index_and_filter_blocks=true", options);
        for (var key = 0; key < keys; key += 997)
            Assert.Equal(key, disk.Find(BitConverter.GetBytes(key))?.Timestamp);
    }

    [Theory]
    [LongScenarioData(1, "", 12 * Megabyte)]
    [InlineData(2, "a prefix that all keys have ", Megabyte)]
    public void A_disk_store_matches_an_in_memory_store_after_restoration_and_random_writes_and_restarts(int seed, string prefix, int budget)
    {
        var random = new Random(seed);
        using IEngineEntries model = new MemoryEntries();
        var scale = LongScenario.IsIncluded ? 4 : 1;
        foreach (var restored in (int[])[30_000 * scale, 10, 5_000 * scale])
        {
            using var disk = Open(Orders with { MemoryBytes = budget });
            for (var change = 0; change < restored + (10_000 * scale); change++)
            {
                var key = NewKey();
                var value = random.Next(5) == 0 ? null : random.GetItems<byte>([1, 2], random.Next(4) * 120);
                if (change < restored)
                    disk.Load(key, value, change);
                else if (value is null)
                    disk.Remove(key);
                else
                {
                    Assert.Equal(Fields(model.Find(key)), Fields(disk.Find(key)));
                    disk.Put(key, value, change);
                }
                model.Load(key, value, change);
                if (random.Next(3_750 * scale) > 0)
                    continue;
                byte[] from = [.. NewKey(), 0],
                    end = [.. from[..^1], (byte)'b'];
                disk.RemoveRange(from, end);
                model.RemoveRange(from, end);
            }
            Assert.Equal(model.Range(null, null).Select(Fields), disk.Snapshot(null, null).Select(Fields));
            Assert.Equal(model.Range(null, null).Select(Fields), disk.Scan(null, null).Select(Fields));
            disk.SaveCheckpoint(new(restored));
        }

        byte[] NewKey() => Encoding.ASCII.GetBytes(prefix + random.GetString("a\0", random.Next(20)));

        // xUnit compares strings one character at a time, and tuples with Equals.
        static (string, string, long)? Fields(Entry? entry) =>
            entry is null ? null : (Convert.ToHexString(entry.Key), Convert.ToHexString(entry.Value), entry.Timestamp);
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("a crash", true)]
    [InlineData("an erased checkpoint", false)]
    [InlineData("a torn checkpoint", false)]
    [InlineData("two days", false)]
    [InlineData("a clean-up", false)]
    [InlineData("a lost database", false)]
    [InlineData("a damaged manifest", false)]
    public void A_store_is_reused_only_with_a_valid_checkpoint(string after, bool isReused)
    {
        var (checkpoint, file) = (new Checkpoint(7, Uuid.One), Path.Combine(Root, "checkpoint"));
        using (var store = Open())
        {
            store.Put("key"u8, "value"u8, 1);
            store.SaveCheckpoint(checkpoint);
            if (after == "an erased checkpoint")
                store.SaveCheckpoint(null);
        }
        if (after == "a crash")
            Open().Dispose();
        if (after == "a torn checkpoint")
            File.WriteAllText(file, File.ReadAllText(file)[..^1]);
        if (after == "two days")
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddDays(-2));
        if (after == "a clean-up")
            RocksDbStores.In(_folder).Delete("shop");
        if (after == "a lost database")
            Directory.Delete(Path.Combine(Root, "rocksdb"), recursive: true);
        if (after == "a damaged manifest")
            File.WriteAllText(Path.Combine(Root, "rocksdb", "CURRENT"), "MANIFEST");
        using var again = Open();
        Assert.Equal((isReused ? checkpoint : (Checkpoint?)null, isReused), (again.Checkpoint, again.Find("key"u8) is not null));
        Assert.Equal(after == "a damaged manifest", again.Damage is not null);
    }

    [Fact]
    public void A_store_without_a_changelog_survives_a_crash_after_a_commit()
    {
        using var store = Open(Orders with { IsOnlyCopy = true });
        store.Put("key"u8, "value"u8, 1);
        store.PrepareCommit();
        var copy = Directory.CreateDirectory(Path.Combine(_folder, "shop", "0_1", "orders", "rocksdb")).FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(Root, "rocksdb")).Where(file => Path.GetFileName(file) != "LOCK"))
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));

        using var crashed = Open(Orders with { Task = "0_1", IsOnlyCopy = true });
        Assert.Equal("value"u8.ToArray(), crashed.Find("key"u8)?.Value);
    }

    [Fact]
    public void A_format_1_store_without_a_changelog_is_cleared_only_on_the_first_open_after_an_upgrade()
    {
        var spec = Orders with { IsOnlyCopy = true };
        foreach (var (isOld, isKept) in new[] { (false, false), (true, false), (false, true) })
        {
            if (isOld)
                File.Delete(Path.Combine(Root, "rocksdb", "format-2"));
            using var store = Open(spec);
            Assert.Equal((isOld, isKept), (store.WasStale, store.Find("key"u8) is not null));
            store.Put("key"u8, "value"u8, 1);
            store.PrepareCommit();
        }
    }

    [Fact]
    public void A_damaged_table_file_fails_the_store_until_it_is_opened_again_for_restoration()
    {
        using (var store = Open())
        {
            for (var key = 0; key < 5_000; key++)
                store.Put(BitConverter.GetBytes(key), new byte[20], key);
            store.SaveCheckpoint(new(7));
        }
        using (var table = File.OpenWrite(Directory.GetFiles(Path.Combine(Root, "rocksdb"), "*.sst").Single()))
            table.Write(new byte[100]);
        using (var store = Open())
        {
            Assert.Contains(Root, Assert.Throws<StateStoreException>(() => store.Scan(null, null).Count()).Message);
            Assert.Throws<StateStoreException>(() => store.Put("key"u8, "value"u8, 1));
            Assert.Throws<StateStoreException>(store.PrepareCommit);
            Assert.Throws<StateStoreException>(() => store.SaveCheckpoint(new(8)));
        }
        using var again = Open();
        Assert.Null(again.Checkpoint);
        Assert.Empty(again.Range(null, null));
    }

    [Fact]
    public void Stores_share_one_memory_budget()
    {
        var engine = RocksDbStores.In(_folder);
        var stores = Enumerable.Range(0, 12).Select(task => engine.Open(Orders with { Task = $"0_{task}", MemoryBytes = 12 * Megabyte })).ToList();
        try
        {
            var value = new byte[1_000];
            for (var key = 0; key < 36_000; key++)
                stores[key % stores.Count].Put(BitConverter.GetBytes(key), value, key);
            foreach (var store in stores)
                store.SaveCheckpoint(new(1));
            for (var key = 0; key < 36_000; key++)
                Assert.Equal(key, stores[key % stores.Count].Find(BitConverter.GetBytes(key))?.Timestamp);

            // The block cache is in use, so the option strings have not replaced it.
            Assert.InRange(engine.SharedMemoryBytes("shop"), 4 * Megabyte, 10 * Megabyte);
            Assert.InRange(stores.Sum(store => store.Size.MemoryBytes), 1, 4 * Megabyte);
        }
        finally
        {
            foreach (var store in stores)
                store.Dispose();
        }
    }

    [Fact]
    public void A_snapshot_ignores_later_changes_and_is_closed_with_its_store()
    {
        var store = Open();
        foreach (var key in "ace"u8)
            store.Put([key], [], 0);
        using var entries = store.Snapshot(null, null).GetEnumerator();
        Assert.True(entries.MoveNext());
        store.Put("b"u8, [], 0);
        Assert.Equal(4, store.Range(null, null).Count);
        Assert.True(entries.MoveNext());
        Assert.Equal("c"u8.ToArray(), entries.Current.Key);
        store.Dispose();
        Assert.Throws<ObjectDisposedException>(() => entries.MoveNext());
    }

    [Fact]
    public void RocksDbOptions_are_applied_per_store_and_validated()
    {
        var options = new RocksDbOptions
        {
            AllStores = "max_open_files=77;compression=kZSTD",
            PerStore = new Dictionary<string, string> { ["orders"] = "max_open_files=55;block_based_table_factory={block_size=16384}" },
        };
        RocksDbStores.In(_folder, options).Open(Orders).Dispose();
        var written = File.ReadAllLines(Directory.GetFiles(Path.Combine(Root, "rocksdb"), "OPTIONS-*").Max()!).Select(line => line.Trim()).ToHashSet();
        Assert.Superset(new HashSet<string> { "max_open_files=55", "compression=kZSTD", "block_size=16384", "partition_filters=true" }, written);
        Assert.Contains(written, line => line.StartsWith("filter_policy=", StringComparison.Ordinal) && line.Contains("bloom", StringComparison.Ordinal));

        Assert.Contains("no_such", Assert.Throws<ConfigException>(() => RocksDbStores.In(_folder, new() { AllStores = "no_such=1" })).Message);
    }

    [Fact]
    public void DeleteIfUnused_removes_a_task_directory_only_after_all_its_stores_have_been_closed_for_the_cleanup_delay()
    {
        var engine = RocksDbStores.In(_folder);
        using (var store = engine.Open(Orders))
            store.SaveCheckpoint(new(7));
        using (var other = engine.Open(Orders with { Name = "other" }))
        {
            other.SaveCheckpoint(new(5));
            Assert.False(engine.DeleteIfUnused("shop", "0_0", TimeSpan.Zero));
        }
        Assert.False(engine.DeleteIfUnused("shop", "0_0", TimeSpan.FromHours(1)));
        Assert.Equal([KeyValuePair.Create("0_0", 12L)], engine.ListTasks("shop"));
        Assert.True(engine.DeleteIfUnused("shop", "0_0", TimeSpan.Zero));
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(_folder, "shop")));
    }

    [Fact]
    public void The_process_ID_is_reused_unless_it_is_locked_or_the_directory_was_copied()
    {
        var (first, second) = (new Uuid(1, 1), new Uuid(2, 2));
        using (RocksDbStores.In(_folder).LockProcessId("shop", first)!.Value.Lock)
            Assert.Null(RocksDbStores.In(_folder).LockProcessId("shop", second));
        Assert.Equal(first, IdOf("shop"));
        Directory.Move(Path.Combine(_folder, "shop"), Path.Combine(_folder, "copy"));
        Assert.Equal(second, IdOf("copy"));
        Assert.Equal(second, IdOf("copy"));

        Uuid IdOf(string application)
        {
            var (id, held) = RocksDbStores.In(_folder).LockProcessId(application, second)!.Value;
            held.Dispose();
            return id;
        }
    }

    private IEngineEntries Open(StoreSpec? store = null) => RocksDbStores.In(_folder).Open(store ?? Orders);
}
