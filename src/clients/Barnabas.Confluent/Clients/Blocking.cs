#nullable enable
namespace Confluent.Kafka;

/// <summary>
/// Runs asynchronous operations for blocking callers. Continuations run on the thread pool, because the caller's synchronization context may be single-threaded
/// and would deadlock.
/// </summary>
internal static class Blocking
{
    /// <summary>Whether the caller has no synchronization context or custom scheduler, so continuations already run on the thread pool.</summary>
    public static bool HasDefaultContext => SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default;

    /// <summary>Starts an operation outside the caller's context.</summary>
    public static T Start<T>(Func<T> start)
    {
        if (TaskScheduler.Current != TaskScheduler.Default)
            return Task.Factory.StartNew(start, CancellationToken.None, TaskCreationOptions.DenyChildAttach, TaskScheduler.Default).GetAwaiter().GetResult();
        var context = SynchronizationContext.Current;
        if (context is null)
            return start();
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return start();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>Runs an operation and waits for it.</summary>
    public static T Run<T>(Func<Task<T>> operation) => Start(operation).GetAwaiter().GetResult();

    /// <summary>Runs an operation and waits for it.</summary>
    public static void Run(Func<Task> operation) => Start(operation).GetAwaiter().GetResult();
}
