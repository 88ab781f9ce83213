using Barnabas.Broker.Sharing;
using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Sharing;

public sealed class ShareReadTests : IDisposable
{
    private const int RecordBytes = 10_000;

    private readonly FetchMemory _memory = new(maxBytes: 100_000);
    private readonly StorageWorkers _workers = new(TimeProvider.System, NullLogger.Instance, threads: 0);
    private readonly UnifiedLog _log;

    public ShareReadTests()
    {
        var (time, logger) = (TimeProvider.System, NullLogger.Instance);
        var services = new LogServices
        {
            Disk = new MemoryDisk(time),
            Time = time,
            Random = new Random(1),
            Logger = logger,
            Workers = _workers,
            FetchMemory = _memory,
        };
        services.Disk.CreateDirectory("/data");
        _log = UnifiedLog.Open(services, new("/data", logger), "/data/t-0", new("t", 0), Uuid.Random(services.Random), new(), new());
        for (var i = 0; i < 50; i++)
            _log.AppendAsLeader(Records.Batch(new string('x', RecordBytes)), 0);
    }

    [Fact]
    public void Reads_are_small_while_unsent_responses_exceed_the_memory_limit()
    {
        var everything = new ShareReadSize(int.MaxValue, BytesPerRecord: 0, 1 << 20);
        using (var first = ShareRead.Of(_log, 0, everything, FetchIsolation.LogEnd))
        using (var second = ShareRead.Of(_log, 0, everything, FetchIsolation.LogEnd))
            Assert.Equal((50, 6), (Records.Values(first.Records).Count, Records.Values(second.Records).Count));
        Assert.Equal(0, _memory.CopiedBytes);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(RecordBytes)]
    public void A_read_covers_the_requested_records_and_little_more_even_if_their_size_was_underestimated(int bytesPerRecord)
    {
        using var read = ShareRead.Of(_log, 5, new(Records: 10, bytesPerRecord, 1 << 20), FetchIsolation.LogEnd);

        Assert.InRange(Records.Values(read.Records).Count, 10, 12);
        Assert.InRange(read.BytesPerRecord, RecordBytes, RecordBytes + 100);
    }

    public void Dispose()
    {
        _log.Dispose();
        _workers.Dispose();
    }
}
