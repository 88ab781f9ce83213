using Barnabas.Client.Consumer;
using Barnabas.Client.Memory;
using Barnabas.Client.Producer;

namespace Barnabas.Hosting.Lifecycle;

/// <summary>A service that reserves shares of the <see cref="HostMemory"/>. One share is for one consumer or producer.</summary>
/// <param name="CountShares">Called once, when the first client is created. It must not resolve <see cref="HostMemory"/>.</param>
internal sealed record MemoryClaim(Func<IServiceProvider, int> CountShares);

/// <summary>
/// Divides a host's memory budget into equal shares, and lowers the default buffer sizes of a client to its share. The shares are fixed, so that a stuck
/// handler cannot take the memory of the others. Immutable.
/// </summary>
internal sealed class HostMemory(long budgetBytes, int shares)
{
    private const long MinShareBytes = 512 * 1024;

    private static readonly ProducerOptions ProducerDefaults = new() { BootstrapServers = [] };

    public long ShareBytes { get; } = Math.Max(MinShareBytes, budgetBytes / Math.Max(1, shares));

    public static HostMemory Create(BarnabasHostOptions options, int shares)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.MemoryBudgetBytes ?? 1, nameof(options.MemoryBudgetBytes));
        return new(options.MemoryBudgetBytes ?? (MemoryBudget.HeapBytes / 4), shares);
    }

    /// <summary>Limits the fetch buffers to half of a share. The other half is for the records that were polled.</summary>
    public ConsumerOptions Limit(ConsumerOptions options) => options.Within(ShareBytes / 2);

    /// <summary>Limits the buffered records. A poll can add an eighth of a share to them.</summary>
    public HandlerOptions Limit(HandlerOptions options) =>
        options.MaxBufferedBytes == HandlerOptions.DefaultMaxBufferedBytes
            ? options with
            {
                MaxBufferedBytes = Math.Min(options.MaxBufferedBytes, ShareBytes * 3 / 8),
            }
            : options;

    /// <summary>Limits the producer's buffer, but keeps space for two requests, so that no record is rejected because of the budget.</summary>
    public ProducerOptions Limit(ProducerOptions options) =>
        options.BufferMemoryBytes == ProducerDefaults.BufferMemoryBytes
            ? options with
            {
                BufferMemoryBytes = Math.Min(options.BufferMemoryBytes, Math.Max(ShareBytes, 2L * options.MaxRequestSizeBytes)),
            }
            : options;
}
