using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Layouts;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Reading;
using Barnabas.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tiering.Tests;

/// <summary>Reads a segment of 20 batches with three records each. A record's timestamp is 1,000 times its offset.</summary>
public sealed class SegmentReaderTests : IDisposable
{
    private const int Records = 60;

    private readonly MemoryDisk _disk = new(TimeProvider.System);
    private readonly StorageWorkers _workers = new(TimeProvider.System, NullLogger.Instance, threads: 0);
    private SegmentLayout _layout = null!;
    private RemoteSegment _segment = null!;
    private SegmentObjects _objects = null!;

    public void Dispose() => _workers.Dispose();

    [Theory]
    [InlineData("local")]
    [InlineData("aiven")]
    [InlineData("compressed")]
    public async Task Every_offset_and_timestamp_is_found(string layout)
    {
        await UploadAsync(isLocal: layout == "local");
        if (layout == "compressed")
            Compress(chunkBytes: 500);

        for (var offset = 0; offset < Records; offset++)
        {
            Assert.Equal(Enumerable.Range(offset / 3 * 3, Records - (offset / 3 * 3)), await ReadFromAsync(offset));
            var found = await NewReader().FindAsync(new(_segment, 0, Records), (offset * 1000) - 1, BufferPool.Shared);
            Assert.Equal(new TimestampedOffset(offset * 1000, offset, 4), found);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_flipped_bit_in_the_batches_or_the_offset_index_gives_the_right_records_or_an_error_that_names_the_segment(bool isIndex)
    {
        await UploadAsync(isLocal: true);
        var path = _layout.Store.NameOf(isIndex ? _objects.Indexes[0].Key : _objects.LogKey);
        var original = _disk.ReadAllBytes(path);
        var errors = 0;
        for (var position = 0; position < original.Length; position++)
        {
            byte[] damaged = [.. original];
            damaged[position] ^= (byte)(1 << (position % 8));
            _disk.WriteAtomically(path, damaged);
            foreach (var offset in (int[])[0, 32])
            {
                List<int> read = [];
                var error = await Xunit.Record.ExceptionAsync(() => ReadFromAsync(offset, read));
                Assert.True(Enumerable.Range(offset / 3 * 3, read.Count).SequenceEqual(read), $"Position {position}: {string.Join(' ', read)}");
                if (error is null)
                    Assert.True(read.LastOrDefault() == Records - 1, $"Position {position}: {string.Join(' ', read)}");
                else
                    Assert.Contains(_segment.Id.ToString(), Assert.IsType<InvalidDataException>(error).Message, StringComparison.Ordinal);
                errors += error is null ? 0 : 1;
            }
        }
        Assert.NotEqual(0, errors);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Random_damage_to_the_time_index_does_not_change_a_lookup(bool isLocal)
    {
        await UploadAsync(isLocal);
        var index = _objects.Indexes[(int)IndexKind.Timestamp];
        var path = _layout.Store.NameOf(index.Key);
        var original = _disk.ReadAllBytes(path);
        foreach (var seed in TestSeeds.Range(500))
        {
            var (random, damaged) = (new Random(seed), original.ToArray());
            for (var count = random.Next(1, 9); count > 0; count--)
                damaged[index.Position + random.Next(index.Size)] ^= (byte)(1 << random.Next(8));
            _disk.WriteAtomically(path, damaged);
            var offset = random.Next(Records);

            var found = await NewReader().FindAsync(new(_segment, 0, Records), offset * 1000, BufferPool.Shared);

            Assert.True(found?.Offset == offset, $"Seed {seed}: found {found} instead of offset {offset}");
        }
    }

    [Fact]
    public async Task An_offset_index_with_a_wrong_checksum_is_replaced_by_a_scan()
    {
        await UploadAsync(isLocal: false);
        var path = _layout.Store.NameOf(_objects.Indexes[0].Key);
        var bytes = _disk.ReadAllBytes(path);
        for (var entry = 0; entry < _objects.Indexes[0].Size; entry += 8)
            bytes[entry + 7] ^= 1;
        _disk.WriteAtomically(path, bytes);

        Assert.Equal(Enumerable.Range(30, 30), await ReadFromAsync(32));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_batch_is_read_only_if_its_length_is_intact(bool isDamaged)
    {
        using var log = new Restore.StoredLog { ValuePadding = 5 << 20 };
        var segment = await log.UploadAsync(0, ". .");
        var (path, reader) = (log.PathOf(segment, ".log"), new SegmentReader(new(log.Layout, new(1 << 20, TimeProvider.System), CancellationToken.None)));
        var bytes = log.Disk.ReadAllBytes(path);
        if (isDamaged)
            BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(8), bytes.Length - 12);
        log.Disk.WriteAtomically(path, bytes);

        var read = reader.ReadAsync(new(segment, 0, 2), maxBytes: 1, []).AsTask();

        if (isDamaged)
        {
            Assert.Contains($"{path} has no valid batch at position 0", (await Assert.ThrowsAsync<InvalidDataException>(() => read)).Message);
            return;
        }
        using var data = (await read)!.Value.Data;
        Assert.Equal(bytes.Length / 2, data.Records.Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Verification_names_each_missing_object_and_deletion_leaves_none(bool isLocal)
    {
        await UploadAsync(isLocal);
        var directory = _layout.Store.NameOf(_layout.PrefixOf(_segment.Partition)).TrimEnd('/');
        foreach (var path in _disk.List(directory).Select(file => $"{directory}/{file.Name}"))
        {
            _disk.Rename(path, "/moved");
            var error = await Assert.ThrowsAsync<MissingObjectException>(() => _layout.VerifyAsync(_segment, CancellationToken.None));
            Assert.Contains(path, error.Message, StringComparison.Ordinal);
            _disk.Rename("/moved", path);
        }

        await _layout.DeleteAsync(_segment, CancellationToken.None);

        Assert.Empty(_disk.List(directory));
    }

    [Theory]
    [InlineData("encryption", """{"dataKey":"k:AAAA","aad":"AAAA"}""", "encrypted")]
    [InlineData("version", "\"2\"", "unsupported version 2")]
    [InlineData("segmentIndexes", "{}", "is corrupt")]
    [InlineData("compression", "true", "is corrupt")]
    public async Task An_unusable_manifest_is_rejected_with_its_name(string property, string value, string expected)
    {
        await UploadAsync(isLocal: false);
        EditManifest(manifest => manifest[property] = JsonNode.Parse(value));

        var error = await Assert.ThrowsAsync<InvalidDataException>(() => ReadFromAsync(0));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.Contains($"{_segment.Id}.rsm-manifest", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_segment_is_found_under_its_recorded_prefix_after_the_setting_has_changed()
    {
        await UploadAsync(isLocal: false);

        _layout = new AivenLayout(_layout.Store, "new/", 1024, []);

        Assert.Equal(Records, (await ReadFromAsync(0)).Count);
    }

    [Fact]
    public async Task A_directory_that_has_disappeared_is_a_failure_and_not_a_missing_object()
    {
        await UploadAsync(isLocal: true);
        _disk.Rename("/remote", "/unmounted");

        await Assert.ThrowsAsync<IOException>(() => ReadFromAsync(0));
        await Assert.ThrowsAsync<IOException>(() => _layout.Store.WriteAsync("a/b", new MemoryStream([1]), CancellationToken.None));
        Assert.False(_disk.DirectoryExists("/remote"));
    }

    private SegmentReader NewReader() => new(new(_layout, new(1 << 20, TimeProvider.System), CancellationToken.None));

    private async Task<List<int>> ReadFromAsync(long offset, List<int>? offsets = null)
    {
        offsets ??= [];
        var reader = NewReader();
        while (offset < Records && await reader.ReadAsync(new(_segment, offset, Records), maxBytes: 300, []) is var (data, _))
        {
            using (data)
            {
                foreach (var batch in RecordBatches.Enumerate(data.Records))
                {
                    foreach (ref readonly var record in batch.Records())
                        offsets.Add(record.Timestamp == record.Offset * 1000 ? (int)record.Offset : -1);
                }
                offset = data.NextOffset;
            }
        }
        return offsets;
    }

    private async Task UploadAsync(bool isLocal)
    {
        _disk.CreateDirectory("/remote");
        var store = RemoteStore.OfDirectory(_disk, "/remote", _workers);
        _layout = isLocal ? new LocalTieredStorageLayout(store) : new AivenLayout(store, "old/", 1024, Enum.GetValues<CustomMetadataField>());
        var services = new LogServices
        {
            Disk = _disk,
            Time = TimeProvider.System,
            Random = new(1),
            Logger = NullLogger.Instance,
            Workers = _workers,
        };
        var id = new TopicIdPartition(new(1, 2), "t", 0);
        _disk.CreateDirectory("/data");
        using var log = UnifiedLog.Open(
            services,
            new("/data", NullLogger.Instance),
            "/data/t-0",
            id.TopicPartition,
            id.TopicId,
            new() { IndexIntervalBytes = 200 },
            new()
        );
        for (var first = 0; first < Records; first += 3)
        {
            using var builder = new RecordBatchBuilder(RecordBatchOptions.Default);
            for (var offset = first; offset < first + 3; offset++)
                builder.Append(offset * 1000, null, Encoding.UTF8.GetBytes("value"));
            log.AppendAsLeader(builder.Build().ToArray(), leaderEpoch: 4);
        }
        log.Roll();
        var state = log.LocalTier.Describe();
        _segment = new()
        {
            Partition = id,
            Id = new(3, 4),
            StartOffset = 0,
            NextOffset = Records,
            MaxTimestamp = state.Segments[0].LargestTimestamp,
            Size = state.Segments[0].Size,
            Epochs = [new(4, 0)],
        };
        await _layout.WriteAsync(_segment, log.LocalTier.PrepareUpload(state.Segments[0], state, CancellationToken.None), 1, 0, CancellationToken.None);
        _objects = await _layout.OpenAsync(_segment, CancellationToken.None);
    }

    // Rewrites the objects as Aiven's plugin does with compression.enabled=true.
    private void Compress(int chunkBytes)
    {
        var path = _layout.Store.NameOf(_objects.LogKey);
        var chunks = _disk.ReadAllBytes(path).Chunk(chunkBytes).Select(Zstd).ToList();
        _disk.WriteAtomically(path, chunks.SelectMany(chunk => chunk).ToArray());
        var smallest = chunks.SkipLast(1).Min(chunk => chunk.Length);
        var sizes = chunks.SkipLast(1).SelectMany(chunk => BigEndian(chunk.Length - smallest)[2..]);
        byte[] table = [.. BigEndian(chunks.Count), .. BigEndian(smallest), 2, .. sizes, .. BigEndian(chunks[^1].Length)];
        EditManifest(manifest =>
        {
            manifest["compression"] = true;
            manifest["chunkIndex"] = new JsonObject
            {
                ["type"] = "variable",
                ["originalChunkSize"] = chunkBytes,
                ["originalFileSize"] = _segment.Size,
                ["transformedChunks"] = Convert.ToBase64String(Zstd(table)),
            };
        });

        static byte[] BigEndian(int value)
        {
            var bytes = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(bytes, value);
            return bytes;
        }

        static byte[] Zstd(byte[] bytes)
        {
            using var compressed = new PooledBuffer(BufferPool.Shared, 1024, 1 << 20);
            CompressionCodecs.Get(CompressionType.Zstd).Compress(bytes, compressed);
            return compressed.WrittenSpan.ToArray();
        }
    }

    private void EditManifest(Action<JsonNode> edit)
    {
        var path = _layout.Store.NameOf(Path.ChangeExtension(_objects.LogKey, AivenLayout.ManifestSuffix));
        var manifest = JsonNode.Parse(_disk.ReadAllText(path))!;
        edit(manifest);
        _disk.WriteAtomically(path, manifest.ToJsonString());
    }
}
