using Barnabas.Broker.Coordination;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Tests;

public sealed class CoordinatorSchedulerTests
{
    private readonly CoordinatorScheduler _scheduler = new();
    private readonly AfterResponse.WorkList _deferred = new();

    [Fact]
    public async Task A_task_and_its_successor_run_on_the_request_thread_after_the_handler()
    {
        var thread = Environment.CurrentManagedThreadId;
        var task = InHandler(() => Start(() => (Environment.CurrentManagedThreadId, Start(() => Environment.CurrentManagedThreadId))));
        Assert.False(task.IsCompleted);

        _deferred.Execute();

        var (first, successor) = await task;
        Assert.Equal((thread, thread), (first, await successor));
    }

    [Fact]
    public async Task Tasks_that_must_not_wait_for_the_request_thread_run_on_the_thread_pool()
    {
        var (fair, deferred, second) = InHandler(() => (Start(() => 1, TaskCreationOptions.PreferFairness), Start(() => 2), Start(() => 3)));

        Assert.Equal((1, 3, false), (await fair, await second, deferred.IsCompleted));
    }

    private Task<T> Start<T>(Func<T> work, TaskCreationOptions options = default) => Task.Factory.StartNew(work, CancellationToken.None, options, _scheduler);

    private T InHandler<T>(Func<T> handler)
    {
        var outer = AfterResponse.Collect(_deferred);
        try
        {
            return handler();
        }
        finally
        {
            AfterResponse.Collect(outer);
        }
    }
}
