using System.Numerics;

namespace Barnabas.Client.Consumer.Fetching;

/// <summary>The size limits of one fetch request.</summary>
internal readonly record struct FetchSizes(int MaxBytes, int MaxPartitionBytes)
{
    private const int MinBytes = 64 * 1024;

    // The response's own fields must fit into the same pooled array, whose size is a power of two.
    private const int ResponseBytes = 8 * 1024;

    // A broker truncates a partition's last batch, and that part is fetched again.
    private const int MinBatchesPerPartition = 4;

    /// <summary>Lowers the configured sizes, so that the fetches in flight take at most half of <see cref="ConsumerOptions.FetchMemoryBytes"/>.</summary>
    /// <param name="options">The consumer's options.</param>
    /// <param name="brokers">The number of brokers that the consumer fetches from.</param>
    /// <param name="partitions">The number of partitions in the request.</param>
    /// <param name="batchBytes">The size of a recently fetched batch.</param>
    public static FetchSizes Of(ConsumerOptions options, int brokers, int partitions, int batchBytes)
    {
        var available = Math.Max(MinBytes, options.FetchMemoryBytes / 2 / brokers);
        if (available >= options.FetchMaxBytes)
            return new(options.FetchMaxBytes, options.MaxPartitionFetchBytes);
        // A smaller fetch would always wait for fetch.max.wait.ms.
        var total = Math.Max((1 << BitOperations.Log2((ulong)available)) - ResponseBytes, options.FetchMinBytes);
        var each = Math.Max(Math.Max(total / partitions, options.FetchMinBytes), (long)MinBatchesPerPartition * batchBytes);
        return new(total, (int)Math.Min(each, options.MaxPartitionFetchBytes));
    }
}
