using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Barnabas.Protocol.Threading;

namespace Barnabas.Transport.Sockets.Polling;

/// <summary>
/// The threads that serve accepted connections (docs/threading.md). There is one epoll instance for up to eight processors, and each connection belongs to
/// one instance. A thread that receives an event stops polling and runs that connection's code, without a thread switch. If it blocks or runs long, another
/// thread takes its place. The instances share the spare threads and the thread limit, so blocked threads are replaced wherever they are. While
/// events are coalesced (<see cref="CoalescingPolicy"/>), one thread handles them for as long as it keeps up, and naps before it polls again. Thread-safe.
/// </summary>
internal sealed partial class RequestThreads
{
    private const int MaxProcessorsPerPoller = 8;

    // The kernel adds its timer slack, by default 50 microseconds.
    private const uint NapMicroseconds = 200;
    private const int MaxTicksBehindWithOneThread = 4;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan SpareLifetime = TimeSpan.FromSeconds(30);
    private static readonly Lazy<RequestThreads> Instance = new(() => new(Environment.ProcessorCount, new(ProcessorIdleTime.Read)));

    // A slow disk delays only the requests that miss the page cache, so one fast event does not prove much.
    private const int EventsToForgetSlowness = 4;

    private readonly ConcurrentDictionary<long, PolledSocket> _sockets = new();

    // Unlike SemaphoreSlim, these events do not spin before they block.
    private readonly AutoResetEvent _allBusy = new(false);
    private readonly Lock _lock = new();
    private readonly Poller[] _pollers;
    private readonly CoalescingPolicy? _coalescing;
    private readonly int _activeThreadsPerPoller;
    private readonly int _maxThreads;

    // Guarded by the lock.
    private readonly List<Worker> _spare = [];
    private int _threads;
    private bool _isStarted;

    private bool _isMonitoring;
    private long _lastId;

    /// <param name="processors">The CPU count.</param>
    /// <param name="coalescing">Applies only if there is one epoll instance, because its counters are not made for many CPUs.</param>
    public RequestThreads(int processors, CoalescingPolicy? coalescing = null)
    {
        var count = (processors + MaxProcessorsPerPoller - 1) / MaxProcessorsPerPoller;
        _pollers = [.. Enumerable.Range(0, count).Select(_ => new Poller())];
        _activeThreadsPerPoller = ((processors + count - 1) / count) + 1;
        _coalescing = count == 1 ? coalescing : null;
        _maxThreads = Math.Max(512, 16 * processors);
    }

    public static bool IsSupported => OperatingSystem.IsLinux();

    public static RequestThreads Shared => Instance.Value;

    public bool IsCoalescing => _coalescing is { IsCoalescing: true };

    private static TimeSpan Now => TimeProvider.System.GetElapsedTime(0);

    private bool IsAnyPollerBusy => Array.Exists(_pollers, static poller => Volatile.Read(ref poller.Polling.Count) == 0);

    /// <summary>Delivers the events of a socket until <see cref="Unregister"/>.</summary>
    /// <returns>The socket's epoll instance, and the ID for <see cref="Epoll.Arm"/>.</returns>
    public (Epoll Epoll, long Id) Register(PolledSocket socket)
    {
        lock (_lock)
        {
            if (!_isStarted)
                new Thread(() => RunOrExit(Monitor)) { IsBackground = true, Name = "request-monitor" }.UnsafeStart();
            _isStarted = true;
            Refill();
        }
        var id = Interlocked.Increment(ref _lastId);
        _sockets[id] = socket;
        // Fibonacci hashing. With round robin, clients that each open the same number of connections would put all their busy ones on the same instance.
        var hash = unchecked((uint)id * 0x9E3779B9);
        return (_pollers[(hash * (ulong)_pollers.Length) >> 32].Epoll, id);
    }

    public void Unregister(long id) => _sockets.TryRemove(id, out _);

    // An exception here has lost a socket's event or the count of threads, and the runtime's own handler cannot end the process without memory.
    private static void RunOrExit(Action loop)
    {
        try
        {
            loop();
        }
        catch (OutOfMemoryException e)
        {
            FatalError.Exit("A request thread failed, because the process ran out of memory.", e);
        }
    }

    private void Run(Worker worker)
    {
        do
        {
            var poller = worker.Poller;
            if (TakeEvent(worker) is not var (id, events))
                continue;
            worker.Sequence++;
            if (Volatile.Read(ref poller.Polling.Count) == 0 && !Volatile.Read(ref _isMonitoring) && !Interlocked.Exchange(ref _isMonitoring, true))
                _allBusy.Set();
            if (_sockets.TryGetValue(id, out var socket))
                Dispatch(worker, socket, events);
            worker.Sequence++;
        } while (worker.IsActive || WaitUntilNeeded(worker));
    }

    /// <returns>Null if the thread has become a spare, or if a signal has interrupted its wait.</returns>
    private (long Id, SocketEvents Events)? TakeEvent(Worker worker)
    {
        var poller = worker.Poller;
        if (IsCoalescing)
        {
            if (poller.Epoll.Wait(timeoutMs: 0) is { } waiting)
                return waiting;
            if (TryLeaveToOtherThread(worker))
                return null;
            // Clients cannot wake a thread that is not polling, so their requests accumulate.
            _ = Sleep(NapMicroseconds);
        }
        else if (poller.NeedsOneThread)
        {
            lock (_lock)
            {
                poller.NeedsOneThread = false;
                Refill();
            }
        }
        Interlocked.Increment(ref poller.Polling.Count);
        var ready = poller.Epoll.Wait(Timeout.Infinite);
        Interlocked.Decrement(ref poller.Polling.Count);
        return ready;
    }

    // Called when coalescing has caught up with the events.
    private bool TryLeaveToOtherThread(Worker worker)
    {
        lock (_lock)
        {
            (worker.Poller.NeedsOneThread, worker.Poller.TicksBehind) = (true, 0);
            if (worker.Poller.Active.Count > 1)
                Replace(worker);
            return !worker.IsActive;
        }
    }

    private void Dispatch(Worker worker, PolledSocket socket, SocketEvents events)
    {
        // Otherwise, each of many slow connections would hold a thread for a tick or two while other connections wait.
        if (socket.SlowEvents > 0 && Volatile.Read(ref worker.Poller.Polling.Count) == 0)
        {
            lock (_lock)
                Replace(worker);
        }
        var started = Now;
        socket.OnEvents(events);
        var ended = Now;
        socket.SlowEvents = ended - started > 2 * Tick ? EventsToForgetSlowness : Math.Max(0, socket.SlowEvents - 1);
        if (_coalescing is { } coalescing)
        {
            socket.LastEvent = coalescing.CountEvent(socket.LastEvent);
            coalescing.Update(ended);
        }
    }

    /// <returns>False if the thread should exit.</returns>
    private bool WaitUntilNeeded(Worker worker)
    {
        lock (_lock)
        {
            _spare.Add(worker);
            Refill();
        }
        if (worker.Resume.WaitOne(SpareLifetime))
            return true;
        lock (_lock)
        {
            if (_spare.Remove(worker))
            {
                _threads--;
                return false;
            }
        }
        worker.Resume.WaitOne();
        return true;
    }

    // Sleeps while every epoll instance has a polling thread, so that an idle or lightly loaded node has no timer.
    private void Monitor()
    {
        while (true)
        {
            _allBusy.WaitOne();
            do
            {
                ReplaceSlowThreads();
                // A timer would depend on the thread pool, and Thread.Sleep takes two system calls.
                _ = Sleep((uint)Tick.TotalMicroseconds);
            } while (IsAnyPollerBusy || !TryStopMonitoring());
        }
    }

    // The last thread may stop polling just before the flag is cleared, and then does not wake the monitor.
    private bool TryStopMonitoring()
    {
        Interlocked.Exchange(ref _isMonitoring, false);
        return !IsAnyPollerBusy || Interlocked.Exchange(ref _isMonitoring, true);
    }

    private void ReplaceSlowThreads()
    {
        lock (_lock)
        {
            foreach (var poller in _pollers)
            {
                if (poller.NeedsOneThread && ++poller.TicksBehind > MaxTicksBehindWithOneThread)
                    poller.NeedsOneThread = false;
                for (var i = poller.Active.Count - 1; i >= 0; i--)
                {
                    var worker = poller.Active[i];
                    var sequence = worker.Sequence;
                    if (int.IsOddInteger(sequence) && sequence == worker.SequenceAtLastTick)
                        Replace(worker);
                    worker.SequenceAtLastTick = sequence;
                }
            }
            Refill();
        }
    }

    private void Replace(Worker worker)
    {
        worker.IsActive = false;
        worker.Poller.Active.Remove(worker);
        Refill();
    }

    // The poller with the fewest threads comes first, so that none is starved at the thread limit.
    private void Refill()
    {
        while (true)
        {
            var poller = _pollers[0];
            foreach (var other in _pollers)
                poller = other.Active.Count < poller.Active.Count ? other : poller;
            if (poller.Active.Count >= (poller.NeedsOneThread ? 1 : _activeThreadsPerPoller) || (TryResume(poller) ?? TryStart(poller)) is not { } worker)
                return;
            poller.Active.Add(worker);
        }
    }

    // The most recent one, so that the others expire.
    private Worker? TryResume(Poller poller)
    {
        if (_spare is not [.., var worker])
            return null;
        _spare.RemoveAt(_spare.Count - 1);
        (worker.Poller, worker.IsActive) = (poller, true);
        worker.Resume.Set();
        return worker;
    }

    private Worker? TryStart(Poller poller)
    {
        if (_threads == _maxThreads)
            return null;
        Worker worker;
        try
        {
            worker = new Worker { Poller = poller };
            Action run = () => Run(worker);
            new Thread(() => RunOrExit(run)) { IsBackground = true, Name = "request" }.UnsafeStart();
        }
        catch (Exception error) when (error is OutOfMemoryException or ThreadStartException && _threads > 0)
        {
            // The process is at its thread limit. The existing threads keep serving, and the monitor retries.
            return null;
        }
        _threads++;
        return worker;
    }

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Sleep(uint microseconds);

    /// <summary>An epoll instance and its threads.</summary>
    private sealed class Poller
    {
        /// <summary>The number of threads that are waiting for an event.</summary>
        public PaddedCount Polling;

        /// <summary>Whether events are coalesced and one thread keeps up with them. Written under the lock.</summary>
        public volatile bool NeedsOneThread;

        public Epoll Epoll { get; } = new();

        /// <summary>The monitor's ticks since coalescing last ran out of events. Guarded by the lock.</summary>
        public int TicksBehind { get; set; }

        /// <summary>The threads that are polling, or running a handler that has not been found slow. Guarded by the lock.</summary>
        public List<Worker> Active { get; } = [];
    }

    /// <summary>A count that has a cache line to itself.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 128)]
    private struct PaddedCount
    {
        [FieldOffset(64)]
        public int Count;
    }

    private sealed class Worker
    {
        /// <summary>A counter whose value is odd while this thread is running a handler. Only this thread writes the counter.</summary>
        public volatile int Sequence;

        public volatile bool IsActive = true;

        /// <summary>Changes only while the thread is a spare.</summary>
        public required Poller Poller { get; set; }

        public int SequenceAtLastTick { get; set; }

        public AutoResetEvent Resume { get; } = new(false);
    }
}
