using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>
/// Lets the dead letters of one poll overlap. The task awaits them before it passes on the poll's other records, because a sink or a source may then
/// store a position behind them. Belongs to one task's loop.
/// </summary>
internal sealed class PendingLetters(DeadLetterQueue? queue)
{
    /// <summary>The limit for the memory of a task's unacknowledged dead letters.</summary>
    public const long MaxBytes = 16 * 1024 * 1024;

    // The exception, the context headers and the state of the write.
    private const int OverheadBytes = 2048;

    private readonly List<Task> _writes = [];
    private long _bytes;

    public bool IsEmpty => _writes.Count == 0;

    public static long SizeOf(byte[]? key, byte[]? value) => OverheadBytes + (key?.LongLength ?? 0) + (value?.LongLength ?? 0);

    /// <summary>Adds a write that has started. Waits only if it has failed, or if the limit is reached.</summary>
    public Task AddAsync(Task write, long bytes)
    {
        if (write.IsCompletedSuccessfully)
            return write;
        _writes.Add(write.Joined());
        _bytes += bytes;
        return write.IsCompleted || _bytes >= MaxBytes ? SettleAsync() : Task.CompletedTask;
    }

    /// <summary>Completes when all writes have ended.</summary>
    /// <exception cref="Errors.ConnectException">One of them has failed.</exception>
    public Task SettleAsync()
    {
        if (IsEmpty)
            return Task.CompletedTask;
        var all = Task.WhenAll(_writes);
        _writes.Clear();
        _bytes = 0;
        queue?.EndLinger();
        return all.Joined();
    }
}
