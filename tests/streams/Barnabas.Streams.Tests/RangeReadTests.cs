using System.Buffers.Binary;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Tests;

/// <summary>Range reads between writes, which combine the cache, the write buffer, the segment filters and the database.</summary>
public sealed class RangeReadTests : IDisposable
{
    private static readonly StoreSpec Small = new("shop", "0_0", "rows") { MemoryBytes = 512 * 1024 };

    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-stores-").FullName;

    public static TheoryData<int> Seeds => [.. TestSeeds.SlowRange(2)];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Ranges_of_a_disk_store_match_an_in_memory_store_across_deletions_flushes_and_writes_during_scans(int seed)
    {
        var random = new Random(seed);
        using IEngineEntries model = new MemoryEntries();
        using var disk = RocksDbStores.In(_folder).Open(Small);
        for (var step = 0; step < 30_000; step++)
        {
            var (key, other) = (NewKey(), NewKey());
            switch (random.Next(4_000))
            {
                case 0:
                    disk.SaveCheckpoint(new(step));
                    break;
                case 1:
                    disk.PrepareCommit();
                    break;
                case 2:
                    disk.RemoveRange(key, [.. key[..1], 9]);
                    model.RemoveRange(key, [.. key[..1], 9]);
                    break;
                case 3:
                    disk.Load(key, other, step);
                    model.Load(key, other, step);
                    break;
                case 4 or 5:
                    Assert.Equal(ScanAndChange(model, key, step), ScanAndChange(disk, key, step));
                    break;
                case < 300:
                    Assert.Equal(Text(model.Find(key)), Text(disk.Find(key)));
                    break;
                case < 1_200:
                    var (from, to, limit) = (random.Next(20) == 0 ? null : key, random.Next(20) == 0 ? null : other, random.Next(1, 8));
                    Assert.Equal(Text(model.Range(from, to, limit)), Text(disk.Range(from, to, limit)));
                    break;
                case < 2_200:
                    disk.Remove(key);
                    model.Remove(key);
                    break;
                default:
                    disk.Put(key, other.AsSpan(1), step);
                    model.Put(key, other.AsSpan(1), step);
                    break;
            }
        }
        Assert.Equal(Text(model.Range(null, null)), Text(disk.Snapshot(null, null)));

        byte[] NewKey() => random.GetItems<byte>([0, 1, 2, 255], random.Next(1, 8));

        static List<string> ScanAndChange(IEntries store, byte[] from, long time)
        {
            var seen = new List<string>();
            foreach (var entry in store.Scan(from, null).Take(600))
            {
                seen.Add(Convert.ToHexString(entry.Key));
                store.Remove(entry.Key);
                if (seen.Count % 3 == 0)
                    store.Put([.. entry.Key, 7], [], time);
            }
            return seen;
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_windows_of_a_key_match_a_list_across_deletions_expiry_and_restarts(int seed)
    {
        var (random, retention) = (new Random(seed), WindowBytes.Retention(WindowFormat.Time, TimeSpan.FromMinutes(2)));
        var model = new Dictionary<int, SortedSet<long>>();
        var (now, newest) = (200_000L, 0L);
        foreach (var keys in (int[])[3_000, 20, 600])
        {
            using var store = new SegmentedEntries(RocksDbStores.In(_folder).Open(Small), retention);
            for (var step = 0; step < 8_000; step++, now += random.Next(60))
            {
                var (key, time) = (random.Next(keys), now - random.Next(random.Next(4) == 0 ? 200_000 : 100));
                var times = model.TryGetValue(key, out var known) ? known : model[key] = [];
                times.RemoveWhere(one => one / retention.SegmentMilliseconds < retention.OldestSegment(newest));
                var from = now - random.Next(200_000);
                Assert.Equal(times.GetViewBetween(from, now), store.Windows(NameOf(key, from), NameOf(key, now)).Select(entry => entry.Timestamp));
                if (times.Count > 0 && random.Next(3) == 0)
                {
                    store.Remove(NameOf(key, times.Max));
                    times.Remove(times.Max);
                    continue;
                }
                if (random.Next(500) == 0)
                    store.Load(NameOf(key, time), Array.Empty<byte>(), time);
                else
                    store.Put(NameOf(key, time), [], time);
                times.Add(time);
                newest = Math.Max(newest, time);
            }
            store.SaveCheckpoint(new(1));
        }

        static byte[] NameOf(int key, long time)
        {
            byte[] name = [.. BitConverter.GetBytes(key), .. new byte[sizeof(long)]];
            BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(sizeof(int)), time);
            return name;
        }
    }

    [Fact]
    public void A_range_read_does_not_write_to_the_database()
    {
        using var disk = RocksDbStores.In(_folder).Open(Small);
        disk.Put([1], [2], 3);

        Assert.Equal("01 02 3", Text(disk.Range(null, null)));
        Assert.Equal(0, disk.Size.Keys);
    }

    [Fact]
    public void A_restoration_after_a_range_read_of_an_empty_store_is_kept()
    {
        using var disk = RocksDbStores.In(_folder).Open(Small);
        Assert.Empty(disk.Range(null, null));
        disk.Load([1], new byte[] { 2 }, 3);

        Assert.Equal("01 02 3", Text(disk.Range(null, null)));
    }

    [Fact]
    public void The_cached_values_of_a_range_follow_deletions_and_new_values()
    {
        var cache = new ChangeCache(new());
        cache.Put([1], default);
        Assert.Empty(cache.Values([0], [9]));
        foreach (var key in (byte[])[3, 2, 1])
            cache.Put([key], Array.Empty<byte>());
        cache.Put([2], default);

        Assert.Equal([1, 3], cache.Values([0], [9]).Select(change => (int)change.KeySpan[0]));
    }

    private static string Text(Entry? entry) => entry is null ? "" : $"{Convert.ToHexString(entry.Key)} {Convert.ToHexString(entry.Value)} {entry.Timestamp}";

    private static string Text(IEnumerable<Entry> entries) => string.Join('\n', entries.Select(Text));
}
