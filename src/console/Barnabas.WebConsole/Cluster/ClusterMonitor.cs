using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.WebConsole.Cluster;

/// <summary>
/// Polls the cluster every two seconds while the console is in use. A large cluster is polled less often, so that polling takes about a tenth of the time.
/// Thread-safe.
/// </summary>
internal sealed class ClusterMonitor(IAdminClient admin, TimeProvider time) : IAsyncDisposable
{
    private const int Share = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    // Bounds the time for which a view outlives a revoked ACL.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private TaskCompletionSource<ClusterView> _next = NewNext();
    private TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ClusterView? _view;
    private long _lastRequest;
    private long _lastPoll;
    private bool _isWatching;
    private Task _watching = Task.CompletedTask;

    /// <summary>Gets the latest view of the cluster.</summary>
    /// <exception cref="KafkaException">The cluster is unreachable or rejects a request.</exception>
    public Task<ClusterView> GetViewAsync(CancellationToken stop)
    {
        Task<ClusterView> next;
        lock (_gate)
        {
            _lastRequest = time.GetTimestamp();
            if (_isWatching && _view is { } view)
                return Task.FromResult(view);
            next = _next.Task;
            if (_isWatching)
                return next.WaitAsync(stop);
            _isWatching = true;
        }
        _watching = WatchAsync();
        return next.WaitAsync(stop);
    }

    /// <summary>Waits for a poll that starts after this call, so that callers see their own changes.</summary>
    /// <exception cref="KafkaException">The cluster is unreachable or rejects a request.</exception>
    public async Task RefreshAsync(CancellationToken stop)
    {
        var changed = time.GetTimestamp();
        await GetViewAsync(stop);
        while (true)
        {
            Task<ClusterView> next;
            lock (_gate)
            {
                // A poll that is in progress may have started before the change.
                if (_lastPoll >= changed)
                    return;
                next = _next.Task;
                _wake.TrySetResult();
            }
            await next.WaitAsync(stop);
        }
    }

    /// <summary>Discards the cached view and starts to load a new one.</summary>
    public void Invalidate()
    {
        lock (_gate)
        {
            _view = null;
            _wake.TrySetResult();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _watching;
        _stopping.Dispose();
    }

    private static TaskCompletionSource<ClusterView> NewNext() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task WatchAsync()
    {
        ClusterView? view = null;
        while (IsWanted())
        {
            var began = time.GetTimestamp();
            Task wake;
            lock (_gate)
            {
                if (_wake.Task.IsCompleted)
                    _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
                wake = _wake.Task;
            }
            try
            {
                view = new ClusterView(await ClusterSample.TakeAsync(admin, time, _stopping.Token), time.GetUtcNow(), view);
                Publish(next => next.SetResult(view), view, began);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                continue;
            }
            catch (Exception error)
            {
                // Report the error to the waiters. The next poll may succeed.
                view = null;
                Publish(next => next.SetException(error), null, began);
                // Time spent waiting for a failed poll is not load, so it must not lengthen the interval.
                began = time.GetTimestamp();
            }
            var took = time.GetElapsedTime(began) * Share;
            using var over = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            await Task.WhenAny(
                wake,
                Task.Delay(
                    took < Pause ? Pause
                        : took < MaxPause ? took
                        : MaxPause,
                    time,
                    over.Token
                )
            );
            await over.CancelAsync();
        }
        Publish(next => next.TrySetCanceled(), null, time.GetTimestamp());
    }

    private void Publish(Action<TaskCompletionSource<ClusterView>> outcome, ClusterView? view, long began)
    {
        TaskCompletionSource<ClusterView> next;
        lock (_gate)
            (next, _next, _view, _lastPoll) = (_next, NewNext(), view, began);
        outcome(next);
        // Observe the exception, because there may be no waiter.
        _ = next.Task.Exception;
    }

    private bool IsWanted()
    {
        lock (_gate)
        {
            if (!_stopping.IsCancellationRequested && time.GetElapsedTime(_lastRequest) < IdleTimeout)
                return true;
            (_isWatching, _view) = (false, null);
            return false;
        }
    }
}
