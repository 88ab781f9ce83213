using Barnabas.Protocol.Threading;

namespace Barnabas.Transport.Server;

/// <summary>
/// Defers work that a request triggers, such as completing a waiting fetch, until the request's response is being sent. The work runs on the request's thread,
/// which avoids a thread wake-up and keeps it from delaying that response.
/// </summary>
public static class AfterResponse
{
    [ThreadStatic]
    private static WorkList? _current;

    /// <summary>Schedules work, never inline: after the response if this thread is handling a request, otherwise on the thread pool.</summary>
    public static void Run(IThreadPoolWorkItem work)
    {
        if (_current?.TryAdd(work) != true)
            OneThread.Queue(work);
    }

    /// <summary>As <see cref="Run"/>, but uses the thread pool if other work is waiting for this thread, because that work may block.</summary>
    internal static void RunNext(IThreadPoolWorkItem work)
    {
        if (_current is { HasWaiting: false })
            Run(work);
        else
            OneThread.Queue(work);
    }

    /// <summary>Starts collecting this thread's deferred work in the given list.</summary>
    /// <returns>The previous list, which the caller must restore.</returns>
    internal static WorkList? Collect(WorkList? list)
    {
        var before = _current;
        _current = list;
        return before;
    }

    /// <summary>The deferred work of one connection. Used only by its read loop.</summary>
    internal sealed class WorkList
    {
        // Further items go to the thread pool, because they would delay other requests on this thread.
        private const int MaxItems = 4;

        private readonly List<IThreadPoolWorkItem> _items = [];
        private int _started;

        public bool HasWaiting => _started < _items.Count;

        public bool TryAdd(IThreadPoolWorkItem work)
        {
            if (_items.Count == MaxItems)
                return false;
            _items.Add(work);
            return true;
        }

        /// <summary>Runs the work, and any work that it defers in turn.</summary>
        public void Execute()
        {
            if (!HasWaiting)
                return;
            var outer = Collect(this);
            try
            {
                while (HasWaiting)
                    _items[_started++].Execute();
                _items.Clear();
                _started = 0;
            }
            finally
            {
                Collect(outer);
            }
        }
    }
}
