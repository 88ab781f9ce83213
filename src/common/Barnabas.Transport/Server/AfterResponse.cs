using Barnabas.Protocol.Threading;

namespace Barnabas.Transport.Server;

/// <summary>
/// Defers work that a request triggers, such as completing a waiting fetch, until the request's response is being sent. The work runs on the request's thread,
/// which avoids a thread wake-up and keeps it from delaying that response.
/// </summary>
public static class AfterResponse
{
    // Further items go to the thread pool, because they would delay other requests on this thread.
    private const int MaxItems = 4;

    [ThreadStatic]
    private static List<IThreadPoolWorkItem>? _current;

    /// <summary>Schedules work, never inline: after the response if this thread is handling a request, otherwise on the thread pool.</summary>
    public static void Run(IThreadPoolWorkItem work)
    {
        if (_current is { Count: < MaxItems } items)
            items.Add(work);
        else
            OneThread.Queue(work);
    }

    /// <summary>Starts collecting this thread's deferred work in the given list.</summary>
    /// <returns>The previous list, which the caller must restore.</returns>
    internal static List<IThreadPoolWorkItem>? Collect(List<IThreadPoolWorkItem>? items)
    {
        var before = _current;
        _current = items;
        return before;
    }
}
