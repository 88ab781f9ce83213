using Barnabas.Broker.Sharing;
using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Sharing;

public sealed class ShareReadTests
{
    [Fact]
    public void Reads_are_small_while_unsent_responses_exceed_the_memory_limit()
    {
        var (time, logger, memory) = (TimeProvider.System, NullLogger.Instance, new FetchMemory(maxBytes: 100_000));
        using var workers = new StorageWorkers(time, logger, threads: 0);
        var services = new LogServices
        {
            Disk = new MemoryDisk(time),
            Time = time,
            Random = new Random(1),
            Logger = logger,
            Workers = workers,
            FetchMemory = memory,
        };
        services.Disk.CreateDirectory("/data");
        using var log = UnifiedLog.Open(services, new("/data", logger), "/data/t-0", new("t", 0), Uuid.Random(services.Random), new(), new());
        for (var i = 0; i < 50; i++)
            log.AppendAsLeader(Records.Batch(new string('x', 10_000)), 0);

        using (var first = ShareRead.Of(log, 0, 1 << 20, FetchIsolation.LogEnd))
        using (var second = ShareRead.Of(log, 0, 1 << 20, FetchIsolation.LogEnd))
            Assert.Equal((50, 6), (Records.Values(first.Records).Count, Records.Values(second.Records).Count));
        Assert.Equal(0, memory.CopiedBytes);
    }
}
