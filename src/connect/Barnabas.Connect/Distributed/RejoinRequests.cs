using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Distributed;

/// <summary>Passes rejoin requests from any thread to the coordinator's loop, and tracks whether the group is stable. Thread-safe.</summary>
internal sealed class RejoinRequests(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Signal _added = new(time);
    private TaskCompletionSource _stable = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string? _reason = "the worker is starting";

    /// <summary>Completes when a rebalance has succeeded and no other is requested.</summary>
    public Task Stable
    {
        get
        {
            lock (_gate)
                return _stable.Task;
        }
    }

    public void Add(string reason)
    {
        lock (_gate)
        {
            _reason ??= reason;
            if (_stable.Task.IsCompleted)
                _stable = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        _added.Set();
    }

    /// <summary>Removes all requests and returns the reason of the first; null if there is no request.</summary>
    public string? Take()
    {
        lock (_gate)
        {
            (var reason, _reason) = (_reason, null);
            return reason;
        }
    }

    public ValueTask WaitAsync(TimeSpan timeout, CancellationToken cancellationToken) => _added.WaitAsync(timeout, cancellationToken);

    /// <summary>Reports a successful rebalance.</summary>
    public void Settle()
    {
        lock (_gate)
        {
            if (_reason is null)
                _stable.TrySetResult();
        }
    }
}
