using Barnabas.Protocol.Threading;

namespace Barnabas.SchemaRegistry;

/// <summary>
/// Runs lookups outside the caller's synchronization context and task scheduler. <c>Serialize</c> blocks the calling thread during the first lookup, so a
/// continuation posted to that thread would deadlock.
/// </summary>
internal static class DetachedTask
{
    public static Task<T> Start<T>(Func<Task<T>> lookup) =>
        OneThread.Here is null
            ? Task.Factory.StartNew(lookup, CancellationToken.None, TaskCreationOptions.DenyChildAttach, TaskScheduler.Default).Unwrap()
            : lookup();

    public static T Wait<T>(Func<Task<T>> lookup)
    {
        var task = Start(lookup);
        return OneThread.Here is null || task.IsCompleted
            ? task.GetAwaiter().GetResult()
            : throw new InvalidOperationException("A simulation cannot wait for a schema registry: call PrepareAsync first.");
    }
}
