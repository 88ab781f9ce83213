using Barnabas.Protocol.Threading;

namespace Barnabas.Hosting.Handlers;

/// <summary>
/// Keeps blocking handlers from starving the thread pool, which also runs polls, heartbeats and commits. Above its minimum, the pool adds only one or two
/// threads per second. While calls are in progress, a dedicated thread queues a probe to the pool, and raises the minimum if the probe does not run. The
/// thread restores the minimum and exits when handlers are idle. There is one monitor per process, and none in a simulation. Thread-safe.
/// </summary>
internal static class StarvationMonitor
{
    private const int IdleSamplesBeforeExit = 80;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);
    private static readonly Lock Gate = new();
    private static readonly ThreadPoolMinimum Minimum = new(GetMinimum, TrySetMinimum);

    private static int _calls;
    private static int _idleSamples;
    private static bool _isRunning;
    private static MinimumChange? _unreported;
    private static volatile bool _isProbeQueued;

    /// <summary>Counts a task that may block a pool thread, until the result is disposed. Dispose it once.</summary>
    public static Registration Register()
    {
        if (OneThread.Here is not null)
            return default;
        lock (Gate)
        {
            if (!_isRunning)
                new Thread(Run) { Name = "Barnabas starvation monitor", IsBackground = true }.UnsafeStart();
            (_isRunning, _idleSamples) = (true, 0);
            _calls++;
        }

        return new Registration(isCounted: true);
    }

    /// <summary>
    /// Returns and clears the latest change to the thread pool minimum, so that a consumer can log it. The monitor has no logger, because it outlives the hosts
    /// that own the loggers.
    /// </summary>
    public static MinimumChange? TakeChange() => OneThread.Here is null ? Interlocked.Exchange(ref _unreported, null) : null;

    private static void Run()
    {
        while (true)
        {
#pragma warning disable RS0030 // A timer's callback would wait for the starved pool.
            Thread.Sleep(SampleInterval);
#pragma warning restore RS0030
            lock (Gate)
            {
                if (_calls > 0)
                    Probe();
                else if (++_idleSamples >= IdleSamplesBeforeExit)
                {
                    Minimum.Restore();
                    (_isRunning, _unreported) = (false, null);
                    return;
                }
            }
        }
    }

    private static void Probe()
    {
        if (!_isProbeQueued)
        {
            _isProbeQueued = true;
            ThreadPool.UnsafeQueueUserWorkItem(static _ => _isProbeQueued = false, null);
        }
        else if (Minimum.Raise(ThreadPool.ThreadCount, _calls) is { } change)
        {
            Volatile.Write(ref _unreported, change);
        }
    }

    private static int GetMinimum()
    {
        ThreadPool.GetMinThreads(out var workers, out _);
        return workers;
    }

    private static bool TrySetMinimum(int workers)
    {
        ThreadPool.GetMinThreads(out _, out var completionPorts);
        return ThreadPool.SetMinThreads(workers, completionPorts);
    }

    public readonly struct Registration(bool isCounted) : IDisposable
    {
        public void Dispose()
        {
            if (!isCounted)
                return;
            lock (Gate)
                _calls--;
        }
    }
}
