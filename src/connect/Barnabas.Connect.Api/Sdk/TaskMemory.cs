using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Consumer;
using Barnabas.Client.Memory;

namespace Barnabas.Connect.Sdk;

/// <summary>A task's share of the worker's memory budget. The sizes change as other tasks start and stop, so read them each time. Thread-safe.</summary>
[Experimental(Experiments.ConnectorHooks)]
public sealed class TaskMemory
{
    private const long MinPollBytes = 16 * 1024;

    private readonly MemoryBudget _budget;

    internal TaskMemory(MemoryShare share, MemoryBudget budget) => (Share, _budget) = (share, budget);

    /// <summary>The memory of a task that has no worker.</summary>
    public static TaskMemory Unlimited { get; } = Of(long.MaxValue / 4, TimeProvider.System);

    /// <summary>The size at which a source should end a poll, measured as serialized data.</summary>
    public long PollBytes => Math.Max(MinPollBytes, Share.Bytes / 16);

    /// <summary>The memory that the task may keep between calls.</summary>
    public long BufferBytes => Share.Bytes / 4;

    internal MemoryShare Share { get; }

    /// <summary>Returns the memory of the only task of a budget, for tests.</summary>
    public static TaskMemory Of(long budgetBytes, TimeProvider time)
    {
        var budget = new MemoryBudget(budgetBytes);
        return new(budget.Join(time), budget);
    }

    /// <summary>Makes the default fetch sizes of a source's consumer follow the share. A task can have one such consumer.</summary>
    /// <param name="options">The consumer's options.</param>
    /// <param name="defaultFetchMaxBytes">The connector's default of <c>fetch.max.bytes</c>. Other values are not lowered.</param>
    public ConsumerOptions Limit(ConsumerOptions options, int defaultFetchMaxBytes)
    {
        ArgumentNullException.ThrowIfNull(options);
        return this == Unlimited ? options : options.Within(Share, defaultFetchMaxBytes);
    }

    /// <summary>Waits for memory beyond the share, such as for encoding a file. Dispose the result before waiting for another system.</summary>
    public async ValueTask<IDisposable> ClaimAsync(long bytes, CancellationToken cancellationToken) =>
        (await _budget.ClaimAsync(bytes, TimeSpan.MaxValue, Share.Time, cancellationToken))!;
}
