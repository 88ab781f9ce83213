using System.Collections.Concurrent;
using Barnabas.Protocol.Threading;
using Barnabas.Streams.Nodes;

namespace Barnabas.Streams.Running;

/// <summary>The calls in flight in the asynchronous operators of one task. Only <see cref="Post"/> is thread-safe.</summary>
/// <param name="nodes">The asynchronous operators.</param>
/// <param name="bypassed">The operators whose results a later record could overtake on another path.</param>
internal sealed class AsyncCalls(List<IAsyncNode> nodes, List<IAsyncNode> bypassed) : IDisposable
{
    private readonly ConcurrentQueue<Action> _posted = new();
    private readonly CancellationTokenSource _closing = new();

    /// <summary>
    /// The signal that <see cref="Post"/> sets when it queues work. The thread that runs the task assigns this property before the first record.
    /// </summary>
    public Signal? Posted { get; set; }

    /// <summary>Cancelled when the task is closed. Calls that are still in flight then are not committed.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>Whether the result of any record is still to be forwarded.</summary>
    public bool IsBusy => nodes.Exists(static node => node.IsBusy);

    /// <summary>Whether the task has to wait before its next input record.</summary>
    public bool IsFull => nodes.Exists(static node => node.IsFull) || bypassed.Exists(static node => node.IsBusy);

    /// <summary>
    /// Whether an asynchronous operator has so many pending calls that wall-clock punctuators must wait, as well as input records. A backlog of input alone
    /// keeps an operator full, but does not overload it.
    /// </summary>
    public bool IsOverloaded => nodes.Exists(static node => node.IsOverloaded);

    /// <summary>Queues work for the stream thread.</summary>
    public void Post(Action work)
    {
        _posted.Enqueue(work);
        Posted?.Set();
    }

    /// <summary>Runs the work that is queued now, but not the work that it queues in turn.</summary>
    /// <returns>Whether there was any.</returns>
    public bool RunPosted()
    {
        var count = _posted.Count;
        for (var left = count; left > 0 && _posted.TryDequeue(out var work); left--)
            work();
        return count > 0;
    }

    // The source is not disposed, because abandoned calls still use its token.
    public void Dispose() => _closing.Cancel();
}
