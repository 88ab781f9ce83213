using Barnabas.Broker.Requests;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Broker.Node;

/// <summary>
/// A node's memory budgets, in bytes. The defaults shrink with the available memory, so that some remains for buffer pools and the node's state.
/// A configured value is used as it is.
/// </summary>
/// <param name="AvailableBytes">The limit of the heap.</param>
internal readonly record struct MemoryBudgets(long AvailableBytes)
{
    private const long MiB = 1024 * 1024;

    /// <summary>The budgets for the heap limit of this process: the configured one, or three quarters of a container's limit, or the physical memory.</summary>
    public static MemoryBudgets OfProcess => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>Grows slowly above 32 MiB, because the page cache holds the same records.</summary>
    public long TailCache => Math.Min(Math.Clamp(AvailableBytes / 256, 32 * MiB, 1024 * MiB), AvailableBytes / 16);

    public long FetchResponses => Math.Min(64 * MiB, AvailableBytes / 16);

    /// <summary>A small heap has little to spare beyond the other budgets, whereas a large one serves many waiting fetches.</summary>
    public HandlerMemoryLimits Handlers => new(Math.Max(AvailableBytes / 8, (AvailableBytes / 3) - (64 * MiB)), AvailableBytes / 4, AvailableBytes / 3);

    /// <summary>The buffers that pooled responses keep.</summary>
    public long ResponseBuffers => AvailableBytes / 32;

    /// <summary>Applies separately to the fetch sessions of consumers, those of followers, and share sessions.</summary>
    public long Sessions => AvailableBytes / 16;

    public long ProducerState => AvailableBytes / 4;

    public long Requests(BrokerConfig config) =>
        config.GetLong("queued.max.request.bytes") is var bytes and > 0 ? bytes : Math.Min(512 * MiB, AvailableBytes / 8);

    public long Decompression(BrokerConfig config) => Scaled(config, "barnabas.decompression.max.bytes", AvailableBytes / 3);

    public long Deduplication(BrokerConfig config) => Scaled(config, "log.cleaner.dedupe.buffer.size", AvailableBytes / 8);

    public long RemoteCache(BrokerConfig config) => Scaled(config, "barnabas.tiered.storage.cache.bytes", AvailableBytes / 8);

    private static long Scaled(BrokerConfig config, string key, long maxDefault) =>
        config.IsSet(key) ? config.GetLong(key) : Math.Min(config.GetLong(key), maxDefault);
}
