using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Threading;

/// <summary>
/// The threads that run plugin code. Plugins may block, so they get neither the socket threads nor the .NET thread pool. A work item never waits for
/// another: if no thread is idle, a new one starts. A plugin that blocks on its own asynchronous code therefore does not deadlock. Thread-safe.
/// </summary>
internal sealed class PluginThreads : SynchronizationContext
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);
    private static readonly PluginThreads Shared = new();
    private static readonly AsyncLocal<Action<Exception>?> FailureHandler = new();

    private readonly Lock _gate = new();
    private readonly List<PooledThread> _idle = [];

    /// <summary>
    /// Runs a call and its continuations on plugin threads, never on the caller's stack. In a simulation, the call stays on the single simulation thread.
    /// </summary>
    public static async Task<T> RunAsync<T>(Func<Task<T>> call)
    {
        if (OneThread.Here is null)
            SetSynchronizationContext(Shared);
        await Task.Yield();
        return await call();
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public static Task RunAsync(Func<Task> call) =>
        RunAsync(async () =>
        {
            await call();
            return true;
        });

    /// <summary>Runs a synchronous call on a plugin thread.</summary>
    public static Task<T> CallAsync<T>(Func<T> call) => RunAsync(() => Task.FromResult(call()));

    /// <summary>
    /// Lets the rest of the calling async method, which must call no plugin, continue on any thread. For methods of which thousands are pending at once:
    /// each of their continuations would wake or start a plugin thread.
    /// </summary>
    public static void Leave()
    {
        if (Current == Shared)
            SetSynchronizationContext(null);
    }

    /// <summary>Cancels a token that was passed to plugins. The cancellation callbacks run on a plugin thread, because they may block or throw.</summary>
    /// <exception cref="AggregateException">A callback threw.</exception>
    public static Task CancelAsync(CancellationTokenSource source) =>
        CallAsync(() =>
        {
            source.Cancel();
            return true;
        });

    /// <summary>
    /// Sets the handler for exceptions of <c>async void</c> methods, such as an async lambda passed to <c>List.ForEach</c>. The handler covers the methods that
    /// are started during the rest of the calling async method. Without a handler, such an exception is unhandled.
    /// </summary>
    public static void OnAsyncVoidFailure(Action<Exception> handler) => FailureHandler.Value = handler;

    public override SynchronizationContext CreateCopy() => this;

    public override void Post(SendOrPostCallback d, object? state)
    {
        PooledThread? thread = null;
        lock (_gate)
        {
            // Last in, first out: surplus threads stay idle and exit.
            if (_idle.Count > 0)
            {
                thread = _idle[^1];
                _idle.RemoveAt(_idle.Count - 1);
            }
        }

        var work = new WorkItem(d, state, FailureHandler.Value);
        if (thread is null)
            PooledThread.Start(this, work);
        else
            thread.Run(work);
    }

    private readonly record struct WorkItem(SendOrPostCallback Callback, object? State, Action<Exception>? OnFailure)
    {
        public void Execute()
        {
            try
            {
                Callback(State);
            }
            catch (Exception error) when (OnFailure is not null)
            {
                OnFailure(error);
            }
        }
    }

    private sealed class PooledThread(PluginThreads pool, WorkItem first)
    {
        private readonly SemaphoreSlim _hasWork = new(0);
        private WorkItem _work = first;

        public static void Start(PluginThreads pool, WorkItem work) =>
            new Thread(new PooledThread(pool, work).Loop) { IsBackground = true, Name = "connect-plugin" }.UnsafeStart();

        public void Run(WorkItem work)
        {
            _work = work;
            _hasWork.Release();
        }

        private void Loop()
        {
            do
            {
                SetSynchronizationContext(pool);
                _work.Execute();
                _work = default;
            } while (WaitForWork());
        }

        private bool WaitForWork()
        {
            lock (pool._gate)
                pool._idle.Add(this);
            if (_hasWork.Wait(IdleTimeout))
                return true;
            lock (pool._gate)
            {
                if (pool._idle.Remove(this))
                    return false;
            }

            // Post took this thread as the timeout expired.
            _hasWork.Wait();
            return true;
        }
    }
}
