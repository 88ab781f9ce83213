using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Large sequential reads request read-ahead, so that disk and network I/O overlap.</summary>
public sealed class ReadAheadTests : IDisposable
{
    private const int Megabyte = 1024 * 1024;
    private const int BatchBytes = 100 * 1024;
    private const int ReadBytes = Megabyte;

    private readonly StorageFixture _fixture = new();
    private readonly List<(long From, long To)> _prefetched = [];

    public ReadAheadTests() =>
        _fixture.Disk.Advised = (path, position, length) =>
        {
            Assert.EndsWith("00000000000000000000.log", path, StringComparison.Ordinal);
            Assert.True(length > 0);
            _prefetched.Add((position, position + length));
        };

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void The_first_read_prefetches_only_its_own_range()
    {
        using var log = Filled(batches: 100);
        Read(log, offset: 0);
        Assert.Equal([(0, ReadBytes)], _prefetched);
    }

    [Fact]
    public void Sequential_reads_prefetch_large_ranges_without_overlap()
    {
        using var log = Filled(batches: 200);
        var (offset, reads) = (0L, 0);
        for (; offset < log.LogEndOffset; reads++)
            offset = Read(log, offset);

        var size = log.Segments[0].Size;
        Assert.Equal(0, _prefetched[0].From);
        Assert.Equal(size, _prefetched[^1].To);
        Assert.All(_prefetched.Zip(_prefetched.Skip(1)), pair => Assert.Equal(pair.First.To, pair.Second.From));
        Assert.InRange(_prefetched.Count, 1, 2 + (size / (4 * Megabyte)));
        Assert.True(reads > 3 * _prefetched.Count, $"{reads} reads issued {_prefetched.Count} read-ahead hints");
    }

    [Fact]
    public void Sequential_reads_find_their_data_already_prefetched()
    {
        using var log = Filled(batches: 200);
        var offset = Read(log, Read(log, offset: 0));
        while (offset < log.LogEndOffset)
        {
            var position = log.OffsetMetadata(offset).RelativePosition;
            Assert.True(_prefetched[^1].To >= Math.Min(position + ReadBytes, log.Segments[0].Size), $"position {position} was read before it was prefetched");
            offset = Read(log, offset);
        }
    }

    [Fact]
    public void A_seek_does_not_trigger_read_ahead()
    {
        using var log = Filled(batches: 100);
        Read(log, offset: 0);
        Read(log, offset: 70);
        Assert.Equal(ReadBytes, _prefetched[1].To - _prefetched[1].From);
    }

    [Fact]
    public void Small_reads_do_not_trigger_read_ahead()
    {
        using var log = Filled(batches: 10);
        log.Read(0, BatchBytes * 2, FetchIsolation.LogEnd, minOneMessage: true).Dispose();
        Assert.Empty(_prefetched);
    }

    private static long Read(UnifiedLog log, long offset)
    {
        using var data = log.Read(offset, ReadBytes, FetchIsolation.LogEnd, minOneMessage: true);
        return data.NextOffset;
    }

    private UnifiedLog Filled(int batches)
    {
        var log = _fixture.Open(new LogConfig { SegmentBytes = 64 * Megabyte, SegmentIndexBytes = Megabyte });
        var value = new string('x', BatchBytes);
        for (var i = 0; i < batches; i++)
            log.AppendAsLeader(Batches.Of(value), 0);
        return log;
    }
}
