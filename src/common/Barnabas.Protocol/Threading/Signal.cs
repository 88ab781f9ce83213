namespace Barnabas.Protocol.Threading;

/// <summary>An async auto-reset event for a single waiter. If it is set without a waiter, the next wait returns immediately.</summary>
/// <param name="time">The clock for timeouts.</param>
public sealed class Signal(TimeProvider time)
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _waiter;
    private bool _set;

    /// <summary>Wakes the current waiter, or the next one if there is none.</summary>
    public void Set()
    {
        lock (_gate)
        {
            // A waiter that has timed out does not consume the signal.
            if (_waiter?.TrySetResult() != true)
                _set = true;
            _waiter = null;
        }
    }

    /// <summary>Waits until the signal is set.</summary>
    public Task WaitAsync() => BeginWait()?.Task ?? Task.CompletedTask;

    /// <summary>Waits until the signal is set or the timeout expires.</summary>
    public async ValueTask WaitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (BeginWait() is not { } waiter)
            return;

        try
        {
            await using var timer =
                timeout == Timeout.InfiniteTimeSpan
                    ? null
                    : time.CreateTimer(static state => ((TaskCompletionSource)state!).TrySetResult(), waiter, timeout, Timeout.InfiniteTimeSpan);
            await using var registration = cancellationToken.UnsafeRegister(
                static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token),
                waiter
            );
            await waiter.Task;
        }
        finally
        {
            // A wait that has failed must not consume the next signal.
            waiter.TrySetResult();
        }
    }

    /// <summary>Like <see cref="WaitAsync(TimeSpan, CancellationToken)"/>, but returns instead of throwing on cancellation.</summary>
    public async ValueTask PauseAsync(TimeSpan pause, CancellationToken stopping) => await WaitAsync(pause, stopping).AsTask().Ended();

    /// <summary>Registers the waiter, or consumes the signal and returns null if it is already set.</summary>
    private TaskCompletionSource? BeginWait()
    {
        lock (_gate)
        {
            if (!_set)
                return _waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _set = false;
            return null;
        }
    }
}
