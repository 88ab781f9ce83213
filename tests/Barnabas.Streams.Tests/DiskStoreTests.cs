using System.Text;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Tests;

/// <summary>Stores in RocksDB.</summary>
public sealed class DiskStoreTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-stores-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(1, "")]
    [InlineData(2, "a prefix that all keys have ")]
    public void A_store_on_disk_has_what_one_in_memory_has_after_restores_changes_and_restarts(int seed, string prefix)
    {
        var random = new Random(seed);
        using IEntries model = new MemoryEntries();
        foreach (var restored in (int[])[120_000, 10, 20_000])
        {
            using var disk = Open();
            for (var change = 0; change < restored + 40_000; change++)
            {
                var key = Encoding.ASCII.GetBytes(prefix + random.GetString("a\0", random.Next(20)));
                var value = random.Next(5) == 0 ? null : random.GetItems<byte>([1, 2], random.Next(4) * 120);
                if (change < restored) disk.Load(key, value, change);
                else if (value is null) disk.Remove(key);
                else
                {
                    Assert.Equal(Text(model.Find(key)), Text(disk.Find(key)));
                    disk.Put(key, value, change);
                }
                model.Load(key, value, change);
            }
            Assert.Equal(model.Range(null, null).Select(Text), disk.Range(null, null).Select(Text));
            disk.Keep(restored);
        }

        static string Text(Entry? entry) => entry is null ? "none" : $"{Convert.ToHexString(entry.Key)} {Convert.ToHexString(entry.Value)} {entry.Timestamp}";
    }

    [Theory]
    [InlineData("nothing", 7L)]
    [InlineData("a crash", null)]
    [InlineData("a clean-up", null)]
    [InlineData("a lost database", null)]
    public void A_store_is_trusted_only_with_its_checkpoint(string after, long? checkpoint)
    {
        using (var store = Open())
        {
            store.Put("key"u8, "value"u8, 1);
            store.Keep(7);
        }
        if (after == "a crash") Open().Dispose();
        if (after == "a clean-up") RocksDbStores.In(_folder).Delete("shop");
        if (after == "a lost database") Directory.Delete(Path.Combine(_folder, "shop", "0_0", "orders", "rocksdb"), recursive: true);
        using var again = Open();
        Assert.Equal((checkpoint, checkpoint is not null), (again.Checkpoint, again.Find("key"u8) is not null));
    }

    private IEntries Open() => RocksDbStores.In(_folder).Open("shop", "0_0", "orders");
}
