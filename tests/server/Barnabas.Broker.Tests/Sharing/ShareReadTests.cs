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
    private readonly HangingDisk _disk = new(new MemoryDisk(TimeProvider.System));
    private readonly UnifiedLog _log;

    public ShareReadTests()
    {
        var (time, logger) = (TimeProvider.System, NullLogger.Instance);
        var services = new LogServices
        {
            Disk = _disk.Disk,
            TailCache = new(0),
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
    public async Task Reads_are_small_while_unsent_responses_exceed_the_memory_limit()
    {
        var everything = new ShareReadSize(int.MaxValue, BytesPerRecord: 0, 1 << 20);
        using (var first = await ReadAsync(0, everything))
        using (var second = await ReadAsync(0, everything))
            Assert.Equal((50, 6), (Records.Values(first.Records).Count, Records.Values(second.Records).Count));
        Assert.Equal(0, _memory.CopiedBytes);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(RecordBytes)]
    public async Task A_read_covers_the_requested_records_and_little_more_even_if_their_size_was_underestimated(int bytesPerRecord)
    {
        using var read = await ReadAsync(5, new(Records: 10, bytesPerRecord, 1 << 20));

        Assert.InRange(Records.Values(read.Records).Count, 10, 12);
        Assert.InRange(read.BytesPerRecord, RecordBytes, RecordBytes + 100);
    }

    [Fact]
    public async Task Reads_of_a_slow_log_block_a_limited_number_of_threads()
    {
        var size = new ShareReadSize(Records: 1, RecordBytes, 1 << 20);
        _disk.Hang((operation, _) => operation == nameof(IDiskFile.Read));
        var reads = Enumerable.Range(0, IoGate.ThreadsPerLog).Select(_ => Task.Run(() => ReadAsync(0, size))).ToList();
        await _disk.WaitUntilBlockedAsync(IoGate.ThreadsPerLog);

        reads.AddRange(Enumerable.Range(0, 100).Select(_ => ReadAsync(0, size)));

        Assert.Equal(IoGate.ThreadsPerLog, _disk.BlockedThreads);
        _disk.Resume();
        foreach (var reading in reads)
        {
            using var read = await reading;
            Assert.StartsWith("0:x", Records.Values(read.Records)[0], StringComparison.Ordinal);
        }
    }

    public void Dispose()
    {
        _disk.Dispose();
        _log.Dispose();
        _workers.Dispose();
    }

    private async Task<ShareRead> ReadAsync(long offset, ShareReadSize size) =>
        await ShareRead.OfAsync(_log, offset, size, FetchIsolation.LogEnd, TestContext.Current.CancellationToken);
}
