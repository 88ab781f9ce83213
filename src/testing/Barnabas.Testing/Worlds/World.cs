using System.Globalization;

namespace Barnabas.Testing.Worlds;

/// <summary>
/// A deterministic scheduler that runs simulated processes on one thread in virtual time. Ready steps run in a seeded random order. When none is ready, the
/// clock jumps to the next timer. Use it only from the thread that calls <see cref="Run"/>.
/// </summary>
internal sealed class World
{
    private const ulong HashPrime = 1099511628211;

    private readonly Random _order;
    private readonly List<Step> _ready = [];
    private readonly PriorityQueue<WorldTimer, (long Due, long Number)> _timers = new();
    private readonly Queue<string> _lastEvents = new();
    private readonly int _eventsKept;
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private long _timersMade;
    private int _processes;
    private ulong _trace = 14695981039346656037;
    private readonly SimulatedProcess _self;
    private volatile Exception? _strayed;

    /// <param name="seed">The seed that determines all random choices.</param>
    /// <param name="eventsKept">The number of recent events to keep for diagnostics.</param>
    /// <param name="interleavesJobs">Whether to create <see cref="Jobs"/>, which the caller must dispose.</param>
    internal World(int seed, int eventsKept = 400, bool interleavesJobs = false)
    {
        Seed = seed;
        // Scramble the seed, because consecutive seeds would start with similar sequences.
        _order = new Random(unchecked(seed * (int)2654435769));
        _eventsKept = eventsKept;
        Jobs = interleavesJobs ? new JobScheduler(this) : null;
        _self = NewProcess("world");
    }

    /// <summary>Interleaves blocking jobs at their disk operations. If null, each job is a single step.</summary>
    internal JobScheduler? Jobs { get; }

    /// <summary>The time by which all wall clocks were advanced without running any timers.</summary>
    internal TimeSpan SkippedTime { get; set; }

    internal DateTimeOffset UtcNow => Beginning + TimeSpan.FromTicks(Now) + SkippedTime;

    /// <summary>Called for each log message at the error level or above.</summary>
    internal Action<SimulatedProcess, string, Exception?>? ErrorLogged { get; set; }

    /// <summary>Called with each warning that a process logs.</summary>
    internal Action<string>? WarningLogged { get; set; }

    internal int Seed { get; }

    /// <summary>The initial wall-clock time.</summary>
    internal DateTimeOffset Beginning { get; init; } = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Ticks since the world began.</summary>
    internal long Now { get; private set; }

    internal long Steps { get; private set; }

    /// <summary>The due time of the next timer, in ticks since the start, or null if there is none.</summary>
    internal long? NextDue => _timers.TryPeek(out _, out var next) ? next.Due : null;

    /// <summary>A hash of all events so far, in order. Identical runs have the same value.</summary>
    internal ulong Trace => _trace;

    /// <summary>The most recent events, as text.</summary>
    internal IReadOnlyCollection<string> LastEvents => _lastEvents;

    /// <summary>Creates a seeded random number generator for the exclusive use of one component.</summary>
    internal Random NewRandom() => new(_order.Next());

    internal SimulatedProcess NewProcess(string name) => new(this, name, ++_processes);

    /// <summary>Runs until a condition holds.</summary>
    /// <param name="isDone">The condition, checked after each step.</param>
    /// <param name="limit">The timeout, in virtual time.</param>
    /// <returns>False if the timeout expired first.</returns>
    internal bool Run(Func<bool> isDone, TimeSpan limit)
    {
        var end = Now + limit.Ticks;
        bool? result = null;
        Jobs?.Drive(() => (result = Advance(isDone, end)) is null);
        while (result is null)
            result = Advance(isDone, end);
        return result.Value;
    }

    /// <summary>Adds an event to the event log and the trace hash.</summary>
    internal void LogEvent(string who, string what)
    {
        var line = string.Create(CultureInfo.InvariantCulture, $"{TimeSpan.FromTicks(Now).TotalSeconds, 9:0.0000} s  {who, -10} {what}");
        foreach (var letter in line)
            _trace = (_trace ^ letter) * HashPrime;
        _lastEvents.Enqueue(line);
        if (_lastEvents.Count > _eventsKept)
            _lastEvents.Dequeue();
    }

    internal void Post(SimulatedProcess? process, SendOrPostCallback callback, object? state)
    {
        if (IsOnWorldThread)
        {
            _ready.Add(new Step(process, callback, state));
            return;
        }
        ReportThreadEscape(process, state);
    }

    /// <summary>Schedules an action that belongs to no process.</summary>
    internal void After(TimeSpan delay, Action action) => Schedule(new WorldTimer(this, null, static state => ((Action)state!)(), action), delay);

    internal void Schedule(WorldTimer timer, TimeSpan delay)
    {
        if (!IsOnWorldThread)
        {
            ReportThreadEscape(timer.Process, timer.State);
            return;
        }
        timer.Number = ++_timersMade;
        _timers.Enqueue(timer, (Now + delay.Ticks, timer.Number));
    }

    private bool IsOnWorldThread => Environment.CurrentManagedThreadId == (Jobs?.RunningThreadId ?? _thread);

    /// <summary>Runs one step or fires one timer.</summary>
    /// <returns>The result of <see cref="Run"/>, or null to continue.</returns>
    private bool? Advance(Func<bool> isDone, long end)
    {
        if (isDone())
            return true;
        if (_strayed is { } strayed)
            throw strayed;
        if (_ready.Count > 0)
        {
            RunOne();
            return null;
        }
        if (!_timers.TryPeek(out _, out var next) || next.Due > end)
        {
            Now = end;
            return isDone();
        }
        var timer = _timers.Dequeue();
        if (!timer.IsDue(next.Number))
            return null;
        Now = Math.Max(Now, next.Due);
        timer.Fire();
        return null;
    }

    private void ReportThreadEscape(SimulatedProcess? process, object? state) =>
        _strayed ??= new InvalidOperationException(
            $"{process?.Name} left the simulation's thread, so the run is not reproducible. "
                + $"It used ConfigureAwait(false) or awaited work on another thread, such as files, sockets or Task.Run. {StrayedWork(state)}"
        );

    private static string StrayedWork(object? state) =>
        $"The continuation is {(state as Delegate)?.Target?.GetType() ?? state?.GetType()}, scheduled {Environment.StackTrace.Trim()}";

    private void RunOne()
    {
        var at = _ready.Count == 1 ? 0 : _order.Next(_ready.Count);
        var step = _ready[at];
        _ready[at] = _ready[^1];
        _ready.RemoveAt(_ready.Count - 1);
        if (step.Process is { } process)
        {
            if (process.IsDead)
                return;
            if (process.IsPaused)
            {
                process.Held.Add(step);
                return;
            }
        }
        Steps++;
        _trace = (_trace ^ (ulong)(Now + (step.Process?.Number ?? 0))) * HashPrime;
        SynchronizationContext.SetSynchronizationContext(step.Process ?? _self);
        try
        {
            step.Callback(step.State);
        }
        catch (Exception e) when (step.Process is { FatalErrorHandler: { } exit } failed && (e is OutOfMemoryException || failed.IsDead))
        {
            // An injected failure that nothing handles ends a real process too. A process that has exited is still unwinding its step.
            exit("Unhandled exception.", e);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(Jobs?.Context);
        }
    }
}

/// <summary>A callback that is ready to run. If it has no process, it belongs to the world itself.</summary>
internal readonly record struct Step(SimulatedProcess? Process, SendOrPostCallback Callback, object? State);

/// <summary>A timer of a process, or of the world.</summary>
internal sealed class WorldTimer(World world, SimulatedProcess? process, TimerCallback callback, object? state) : ITimer
{
    private TimeSpan _period = Timeout.InfiniteTimeSpan;

    /// <summary>The number of the timer's current queue entry, or 0 if it is not scheduled. Other entries are stale.</summary>
    internal long Number { get; set; }

    internal SimulatedProcess? Process => process;

    internal object? State => state;

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        // The same limit as in System.Threading.Timer.
        ArgumentOutOfRangeException.ThrowIfGreaterThan(dueTime.TotalMilliseconds, uint.MaxValue - 1, nameof(dueTime));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(period.TotalMilliseconds, uint.MaxValue - 1, nameof(period));
        Number = 0;
        _period = period == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : period;
        if (dueTime != Timeout.InfiniteTimeSpan)
            world.Schedule(this, dueTime);
        return true;
    }

    public void Dispose() => Number = 0;

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    internal bool IsDue(long number) => Number == number && process?.IsDead != true;

    internal void Fire()
    {
        Number = 0;
        if (_period != Timeout.InfiniteTimeSpan)
            world.Schedule(this, _period);
        world.Post(process, static timer => ((WorldTimer)timer!).Call(), this);
    }

    private void Call() => callback(state);
}
