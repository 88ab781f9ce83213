using Barnabas.Protocol.Threading;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Coordination;

/// <summary>
/// Runs a coordinator's shards and their responses on the thread of the request that caused them, after its handler has returned. An offset commit then wakes
/// no other thread. Tasks with <see cref="TaskCreationOptions.PreferFairness"/>, and tasks that no request caused, go to the thread pool. Thread-safe.
/// </summary>
internal sealed class CoordinatorScheduler : TaskScheduler
{
    private readonly OneThread? _simulation = OneThread.Here;

    protected override void QueueTask(Task task)
    {
        var work = new WorkItem(this, task);
        if (!task.CreationOptions.HasFlag(TaskCreationOptions.PreferFairness) && OneThread.Here == _simulation)
            AfterResponse.RunNext(work);
        else if (_simulation is not null)
            _simulation.Post(static item => ((WorkItem)item!).Execute(), work);
        else
            OneThread.Queue(work);
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => throw new NotSupportedException();

    private sealed class WorkItem(CoordinatorScheduler scheduler, Task task) : IThreadPoolWorkItem
    {
        public void Execute() => scheduler.TryExecuteTask(task);
    }
}
