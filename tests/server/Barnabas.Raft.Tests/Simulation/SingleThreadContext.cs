namespace Barnabas.Raft.Tests.Simulation;

/// <summary>Runs every continuation of a simulation in one thread, in the order they became ready.</summary>
internal sealed class SingleThreadContext : SynchronizationContext
{
    private readonly Queue<(SendOrPostCallback Callback, object? State)> _ready = new();

    public override void Post(SendOrPostCallback d, object? state) => _ready.Enqueue((d, state));

    public override void Send(SendOrPostCallback d, object? state) => throw new NotSupportedException("Nothing in a simulation waits for another thread.");

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>Runs the queued continuations. Returns false if there were none.</summary>
    internal bool RunReady()
    {
        var ran = false;
        while (_ready.TryDequeue(out var next))
        {
            ran = true;
            next.Callback(next.State);
        }
        return ran;
    }
}
