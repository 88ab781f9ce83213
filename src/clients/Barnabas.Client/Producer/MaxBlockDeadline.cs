namespace Barnabas.Client.Producer;

/// <summary>Combines the <c>max.block.ms</c> deadline with the caller's cancellation token and producer shutdown.</summary>
internal sealed class MaxBlockDeadline : IDisposable
{
    // The maximum timer duration, about 49 days. Longer waits are treated as infinite.
    private static readonly TimeSpan LongestTimer = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    private readonly CancellationTokenSource _deadline;
    private readonly CancellationTokenSource _linked;
    private readonly CancellationToken _callers;

    public MaxBlockDeadline(TimeSpan time, TimeProvider clock, CancellationToken callers, CancellationToken closing, CancellationToken aborted = default)
    {
        _callers = callers;
        _deadline = new CancellationTokenSource(time < LongestTimer ? time : LongestTimer, clock);
        _linked = CancellationTokenSource.CreateLinkedTokenSource(_deadline.Token, callers, closing, aborted);
    }

    public CancellationToken Token => _linked.Token;

    /// <summary>Whether the deadline expired and the caller did not cancel.</summary>
    public bool IsExpired => _deadline.IsCancellationRequested && !_callers.IsCancellationRequested;

    public void Dispose()
    {
        _linked.Dispose();
        _deadline.Dispose();
    }
}
