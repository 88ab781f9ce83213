namespace Barnabas.Streams;

/// <summary>
/// Detects an async void function without reflection, which Native AOT requires: such a function reports its start and its completion to the current
/// synchronization context. One instance observes one call.
/// </summary>
internal sealed class AsyncVoidDetector : SynchronizationContext
{
    private readonly SynchronizationContext? _outer = Current;
    private int _unfinished;

    /// <summary>Calls an action.</summary>
    /// <returns>False if an async void function that the call started is still running.</returns>
    public static bool RunsToCompletion<TState>(Action<TState> action, TState state)
    {
        var detector = new AsyncVoidDetector();
        SetSynchronizationContext(detector);
        try
        {
            action(state);
        }
        finally
        {
            SetSynchronizationContext(detector._outer);
        }
        return Volatile.Read(ref detector._unfinished) == 0;
    }

    public override void OperationStarted() => Interlocked.Increment(ref _unfinished);

    public override void OperationCompleted() => Interlocked.Decrement(ref _unfinished);

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (_outer is null)
            base.Post(d, state);
        else
            _outer.Post(d, state);
    }
}
