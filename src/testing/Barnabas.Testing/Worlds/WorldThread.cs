using System.Collections.Concurrent;

namespace Barnabas.Testing.Worlds;

/// <summary>
/// Runs a <see cref="World"/> on a dedicated thread, with virtual time following the real clock. Calls from other threads run between steps. Virtual time stops
/// while this process is suspended, as in a debugger. Members may be called from any thread except the world's.
/// </summary>
internal sealed class WorldThread : IAsyncDisposable
{
    private const int StepsBetweenCalls = 100;
    private static readonly TimeSpan MaxTimeStep = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _clock;
    private readonly ConcurrentQueue<Action<World>> _calls = new();
    private readonly AutoResetEvent _called = new(false);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? _failure;
    private volatile bool _isEnding;

    internal WorldThread(TimeProvider clock)
    {
        _clock = clock;
        new Thread(Run) { IsBackground = true, Name = "test cluster" }.Start();
    }

    /// <summary>Queues an action on the world's thread.</summary>
    internal void Post(Action<World> call)
    {
        _calls.Enqueue(call);
        _called.Set();
    }

    /// <summary>Runs a function on the world's thread and waits for its result.</summary>
    /// <exception cref="ObjectDisposedException">The world has ended.</exception>
    internal T Call<T>(Func<World, T> call)
    {
        var result = Start(world => Task.FromResult(call(world)));
        Task.WaitAny(result, _ended.Task);
        ThrowIfEnded(result);
        return result.GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="Call"/>
    internal Task<T> CallAsync<T>(Func<World, T> call) => UnlessEndedAsync(Start(world => Task.FromResult(call(world))));

    /// <summary>Runs an asynchronous function in a simulated process.</summary>
    /// <exception cref="ObjectDisposedException">The world has ended.</exception>
    internal Task<T> RunAsync<T>(SimulatedProcess process, Func<Task<T>> work) => UnlessEndedAsync(Start(_ => process.RunAsync(work)));

    /// <summary>Stops the world immediately.</summary>
    /// <exception cref="InvalidOperationException">The world had already failed.</exception>
    public async ValueTask DisposeAsync()
    {
        _isEnding = true;
        _called.Set();
        await _ended.Task;
        if (_failure is not null)
            throw Ended();
    }

    private Task<T> Start<T>(Func<World, Task<T>> call)
    {
        // Continuations must not run on the world's thread.
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(async world =>
        {
            try
            {
                result.SetResult(await call(world));
            }
#pragma warning disable CA1031 // Every exception is passed to the awaiting caller.
            catch (Exception e)
#pragma warning restore CA1031
            {
                result.SetException(e);
            }
        });
        return result.Task;
    }

    private async Task<T> UnlessEndedAsync<T>(Task<T> result)
    {
        await Task.WhenAny(result, _ended.Task);
        ThrowIfEnded(result);
        return await result;
    }

    private void ThrowIfEnded(Task result)
    {
        if (!result.IsCompleted)
            throw Ended();
    }

    private InvalidOperationException Ended() =>
        _failure is null
            ? new ObjectDisposedException(nameof(TestCluster))
            : new InvalidOperationException($"The test cluster failed: {_failure.Message}", _failure);

    private void Run()
    {
        try
        {
            Follow(new World(seed: 1) { Beginning = _clock.GetUtcNow() });
        }
#pragma warning disable CA1031 // The exception is reported to all later callers.
        catch (Exception e)
#pragma warning restore CA1031
        {
            _failure = e;
        }
        _ended.SetResult();
    }

    private void Follow(World world)
    {
        var (last, until) = (_clock.GetTimestamp(), 0L);
        while (!_isEnding)
        {
            while (_calls.TryDequeue(out var call))
                call(world);
            var now = _clock.GetTimestamp();
            var passed = _clock.GetElapsedTime(last, now);
            last = now;
            until = Math.Max(until, world.Now) + Math.Min(passed.Ticks, MaxTimeStep.Ticks);
            var enough = world.Steps + StepsBetweenCalls;
            if (!world.Run(() => !_calls.IsEmpty && world.Steps > enough, TimeSpan.FromTicks(until - world.Now)))
                Wait(world);
        }
    }

    private void Wait(World world)
    {
        var wait = world.NextDue is { } due ? TimeSpan.FromTicks(Math.Clamp(due - world.Now, 0, LongestWait.Ticks)) : LongestWait;
        // Round up, because a timeout below one millisecond would not wait at all.
        _called.WaitOne((int)Math.Ceiling(wait.TotalMilliseconds));
    }
}
