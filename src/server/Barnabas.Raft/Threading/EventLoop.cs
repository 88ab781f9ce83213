using Barnabas.Protocol.Threading;

namespace Barnabas.Raft.Threading;

/// <summary>
/// Runs events one at a time in posting order, either on a dedicated thread or when the owner calls <see cref="RunPending()"/>, which lets a simulation run
/// many nodes on one thread. An event that throws stops the loop and faults <see cref="Completion"/>. The remaining events do not run; their failure callbacks
/// are invoked instead.
/// </summary>
public sealed class EventLoop : IDisposable
{
    private readonly Queue<Event> _events = new();
    private readonly TimeProvider _time;
    private readonly Thread? _thread;
    private readonly OneThread? _simulation;
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HashSet<DelayedEvent> _delayed = [];
    private bool _closed;
    private bool _started;

    /// <summary>Creates a loop; call <see cref="Start"/> to begin.</summary>
    /// <param name="name">The thread's name.</param>
    /// <param name="time">Fires delayed events.</param>
    /// <param name="ownThread">False when the owner drains the loop itself.</param>
    public EventLoop(string name, TimeProvider time, bool ownThread)
    {
        _time = time;
        if (!ownThread)
            return;
        _simulation = OneThread.Here;
        if (_simulation is null)
            _thread = new Thread(Run) { IsBackground = true, Name = name };
    }

    /// <summary>Completes when the loop stops. Faults if an event throws.</summary>
    public Task Completion => _completion.Task.Joined();

    /// <summary>Starts the thread, if the loop has one.</summary>
    public void Start()
    {
        lock (_events)
        {
            if (_started || _closed)
                return;
            _started = true;
            foreach (var _ in _events)
                WakeSimulation();
        }
        _thread?.Start();
    }

    /// <summary>Adds an event; false when the loop is closed.</summary>
    /// <param name="action">The event.</param>
    /// <param name="failed">Called if this or an earlier event throws, so that a waiting caller can be notified.</param>
    public bool Post(Action action, Action<Exception>? failed = null)
    {
        lock (_events)
        {
            if (_closed)
                return false;
            _events.Enqueue(new Event(action, failed));
            if (_events.Count == 1)
                Monitor.Pulse(_events);
            if (_started)
                WakeSimulation();
            return true;
        }
    }

    /// <summary>Adds an event after a delay; disposing the result cancels it unless it is queued already.</summary>
    public IDisposable PostDelayed(TimeSpan delay, Action action)
    {
        var delayed = new DelayedEvent(this, action);
        lock (_events)
        {
            // Keep a reference until it fires, or the timer could be garbage collected.
            if (_closed)
                return delayed;
            _delayed.Add(delayed);
        }
        delayed.Start(_time, delay < TimeSpan.Zero ? TimeSpan.Zero : delay);
        return delayed;
    }

    /// <summary>Runs the queued events of a loop without a dedicated thread, and returns their number.</summary>
    public int RunPending() => RunPending(int.MaxValue);

    private int RunPending(int max)
    {
        if (_thread is not null)
            throw new InvalidOperationException("This loop runs on a dedicated thread.");
        var count = 0;
        while (count < max)
        {
            Event next;
            lock (_events)
            {
                if (!_events.TryDequeue(out next))
                {
                    if (_closed)
                        _completion.TrySetResult();
                    return count;
                }
            }
            if (!Execute(next))
                return count;
            count++;
        }
        return count;
    }

    /// <summary>Stops accepting events; queued events still run. Returns immediately, so await <see cref="Completion"/>.</summary>
    public void Close()
    {
        DelayedEvent[] delayed;
        lock (_events)
        {
            _closed = true;
            delayed = [.. _delayed];
            // A thread that never ran cannot end the loop.
            if ((_thread ?? (object?)_simulation) is not null && !_started)
                _completion.TrySetResult();
            Monitor.PulseAll(_events);
            WakeSimulation();
        }
        foreach (var pending in delayed)
            pending.Dispose();
    }

    /// <summary>Closes the loop and waits for its thread, unless called from it.</summary>
    public void Dispose()
    {
        Close();
        if (_thread is { IsAlive: true } && Thread.CurrentThread != _thread)
            _thread.Join();
    }

    /// <summary>Schedules one event on the simulated process, which has no threads.</summary>
    private void WakeSimulation() => _simulation?.Post(static loop => ((EventLoop)loop!).RunPending(1), this);

    private void Run()
    {
        while (true)
        {
            Event next;
            lock (_events)
            {
                while (_events.Count == 0)
                {
                    if (_closed)
                    {
                        _completion.TrySetResult();
                        return;
                    }
                    Monitor.Wait(_events);
                }
                next = _events.Dequeue();
            }
            if (!Execute(next))
                return;
        }
    }

    private bool Execute(Event next)
    {
        try
        {
            next.Action();
            return true;
        }
#pragma warning disable CA1031 // Any exception stops the loop and is reported through Completion.
        catch (Exception e)
#pragma warning restore CA1031
        {
            List<Event> lost = [next];
            lock (_events)
            {
                _closed = true;
                lost.AddRange(_events);
                _events.Clear();
            }
            _completion.TrySetException(e);
            foreach (var pending in lost)
                pending.Failed?.Invoke(e);
            return false;
        }
    }

    private readonly record struct Event(Action Action, Action<Exception>? Failed);

    private sealed class DelayedEvent(EventLoop loop, Action action) : IDisposable
    {
        private ITimer? _timer;

        internal void Start(TimeProvider time, TimeSpan delay)
        {
            _timer = time.CreateTimer(static state => ((DelayedEvent)state!).Fire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _timer.Change(delay, Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            lock (loop._events)
                loop._delayed.Remove(this);
            _timer?.Dispose();
        }

        private void Fire()
        {
            loop.Post(action);
            Dispose();
        }
    }
}
