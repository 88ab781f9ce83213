using Barnabas.Tiering.Layouts;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Reading;
using Barnabas.Tiering.Stores;

namespace Barnabas.Tiering.Tests;

public sealed class SegmentDownloadsTests
{
    private const int Block = SegmentDownloads.BlockBytes;

    [Theory]
    [InlineData(2, "1-2 2-3 3-4")]
    [InlineData(32, "1-4 4-8 8-11")]
    public async Task Only_a_large_read_ahead_combines_blocks_into_aligned_requests(int blocksAhead, string expected)
    {
        using var store = new OneObjectStore((10 * Block) + 7);
        var downloads = new SegmentDownloads(new LocalTieredStorageLayout(store), new(128 * Block, TimeProvider.System), CancellationToken.None);
        var segment = new RemoteSegment
        {
            Partition = new(new(1, 2), "t", 0),
            Id = new(3, 4),
            StartOffset = 0,
            NextOffset = 1,
            MaxTimestamp = 0,
            Size = store.Content.Length,
            Epochs = [new(0, 0)],
        };

        downloads.ReadAhead(segment, Block + 5, blocksAhead * Block, following: []);

        Assert.Equal(expected, string.Join(' ', store.Requests));
        var read = new byte[segment.Size];
        await downloads.CopyAsync(segment, 0, read);
        Assert.True(read.AsSpan().SequenceEqual(store.Content));
    }

    /// <summary>Responds at once, with the same content for every key. Records the blocks of each read.</summary>
    private sealed class OneObjectStore(int size) : IRemoteStore
    {
        public byte[] Content { get; } = [.. Enumerable.Range(0, size).Select(position => (byte)(position % 251))];

        public List<string> Requests { get; } = [];

        public int ReadAheadBytes => 32 * Block;

        public string NameOf(string key) => key;

        public Task<int?> ReadAsync(string key, long position, IReadOnlyList<Memory<byte>> buffers, CancellationToken cancellation)
        {
            Requests.Add($"{position / Block}-{(position / Block) + buffers.Count}");
            using var content = new MemoryStream(Content) { Position = position };
            return Task.FromResult<int?>(buffers.Sum(buffer => content.Read(buffer.Span)));
        }

        public Task<long?> SizeAsync(string key, CancellationToken cancellation) =>
            Task.FromResult<long?>(key.EndsWith(".log", StringComparison.Ordinal) ? size : 0);

        public Task WriteAsync(string key, Stream content, CancellationToken cancellation) => throw new NotSupportedException();

        public Task DeleteAsync(string key, CancellationToken cancellation) => throw new NotSupportedException();

        public Task<IReadOnlyList<string>> ListAsync(string prefix, CancellationToken cancellation) => throw new NotSupportedException();

        public void Dispose() { }
    }
}
