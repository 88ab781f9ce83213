using System.Collections.Concurrent;

namespace Barnabas.Transport.Sockets.Polling;

/// <summary>
/// The threads that serve accepted connections (docs/threading.md). All idle threads wait on one epoll instance. A thread that receives an event stops
/// polling and runs that connection's code, without a thread switch. If it blocks or runs long, another thread takes its place. Thread-safe.
/// </summary>
/// <param name="activeThreads">How many threads poll or run short handlers.</param>
/// <param name="maxThreads">The limit including blocked threads.</param>
internal sealed class RequestThreads(int activeThreads, int maxThreads)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan SpareLifetime = TimeSpan.FromSeconds(30);
    private static readonly Lazy<RequestThreads> Instance = new(() => new(Environment.ProcessorCount + 1, Math.Max(512, 16 * Environment.ProcessorCount)));

    // A slow disk delays only the requests that miss the page cache, so one fast event does not prove much.
    private const int EventsToForgetSlowness = 4;

    private readonly ConcurrentDictionary<long, PolledSocket> _sockets = new();
    private readonly SemaphoreSlim _allBusy = new(0);
    private readonly Lock _lock = new();

    // Guarded by the lock. Active threads are polling, or running a handler that has not been found slow.
    private readonly List<Worker> _active = [];
    private readonly List<Worker> _spare = [];
    private int _threads;
    private bool _isStarted;

    private int _polling;
    private bool _isMonitoring;
    private long _lastId;

    public static bool IsSupported => OperatingSystem.IsLinux();

    public static RequestThreads Shared => Instance.Value;

    public Epoll Epoll { get; } = new();

    /// <summary>Delivers the events of a socket until <see cref="Unregister"/>.</summary>
    /// <returns>The ID for <see cref="Epoll.Arm"/>.</returns>
    public long Register(PolledSocket socket)
    {
        lock (_lock)
        {
            if (!_isStarted)
                new Thread(Monitor) { IsBackground = true, Name = "request-monitor" }.UnsafeStart();
            _isStarted = true;
            Refill();
        }
        var id = Interlocked.Increment(ref _lastId);
        _sockets[id] = socket;
        return id;
    }

    public void Unregister(long id) => _sockets.TryRemove(id, out _);

    private void Run(Worker worker)
    {
        do
        {
            Interlocked.Increment(ref _polling);
            var (id, events) = Epoll.Wait();
            worker.Sequence++;
            if (Interlocked.Decrement(ref _polling) == 0 && !Interlocked.Exchange(ref _isMonitoring, true))
                _allBusy.Release();
            if (_sockets.TryGetValue(id, out var socket))
                Dispatch(worker, socket, events);
            worker.Sequence++;
        } while (worker.IsActive || WaitUntilNeeded(worker));
    }

    private void Dispatch(Worker worker, PolledSocket socket, SocketEvents events)
    {
        // Otherwise, each of many slow connections would hold a thread for a tick or two while other connections wait.
        if (socket.SlowEvents > 0 && Volatile.Read(ref _polling) == 0)
        {
            lock (_lock)
                Replace(worker);
        }
        var started = TimeProvider.System.GetTimestamp();
        socket.OnEvents(events);
        socket.SlowEvents = TimeProvider.System.GetElapsedTime(started) > 2 * Tick ? EventsToForgetSlowness : Math.Max(0, socket.SlowEvents - 1);
    }

    /// <returns>False if the thread should exit.</returns>
    private bool WaitUntilNeeded(Worker worker)
    {
        lock (_lock)
        {
            _spare.Add(worker);
            Refill();
        }
        if (worker.Resume.Wait(SpareLifetime))
            return true;
        lock (_lock)
        {
            if (_spare.Remove(worker))
            {
                _threads--;
                return false;
            }
        }
        worker.Resume.Wait();
        return true;
    }

    // Sleeps while any thread is polling, so that an idle or lightly loaded node has no timer.
    private void Monitor()
    {
        while (true)
        {
            _allBusy.Wait();
            do
            {
                ReplaceSlowThreads();
#pragma warning disable RS0030 // The monitor samples the threads; a timer would depend on the thread pool.
                Thread.Sleep(Tick);
#pragma warning restore RS0030
            } while (Volatile.Read(ref _polling) == 0 || !TryStopMonitoring());
        }
    }

    // The last thread may stop polling just before the flag is cleared, and then does not wake the monitor.
    private bool TryStopMonitoring()
    {
        Interlocked.Exchange(ref _isMonitoring, false);
        return Volatile.Read(ref _polling) > 0 || Interlocked.Exchange(ref _isMonitoring, true);
    }

    private void ReplaceSlowThreads()
    {
        lock (_lock)
        {
            for (var i = _active.Count - 1; i >= 0; i--)
            {
                var worker = _active[i];
                var sequence = worker.Sequence;
                if (int.IsOddInteger(sequence) && sequence == worker.SequenceAtLastTick)
                    Replace(worker);
                worker.SequenceAtLastTick = sequence;
            }
            Refill();
        }
    }

    private void Replace(Worker worker)
    {
        worker.IsActive = false;
        _active.Remove(worker);
        Refill();
    }

    private void Refill()
    {
        while (_active.Count < activeThreads && (TryResume() ?? TryStart()) is { } worker)
            _active.Add(worker);
    }

    // The most recent one, so that the others expire.
    private Worker? TryResume()
    {
        if (_spare is not [.., var worker])
            return null;
        _spare.RemoveAt(_spare.Count - 1);
        worker.IsActive = true;
        worker.Resume.Release();
        return worker;
    }

    private Worker? TryStart()
    {
        if (_threads == maxThreads)
            return null;
        var worker = new Worker();
        try
        {
            new Thread(() => Run(worker)) { IsBackground = true, Name = "request" }.UnsafeStart();
        }
        catch (Exception error) when (error is OutOfMemoryException or ThreadStartException && _threads > 0)
        {
            // The process is at its thread limit. The existing threads keep serving, and the monitor retries.
            return null;
        }
        _threads++;
        return worker;
    }

    private sealed class Worker
    {
        /// <summary>A counter whose value is odd while this thread is running a handler. Only this thread writes the counter.</summary>
        public volatile int Sequence;

        public volatile bool IsActive = true;

        public int SequenceAtLastTick { get; set; }

        public SemaphoreSlim Resume { get; } = new(0);
    }
}
