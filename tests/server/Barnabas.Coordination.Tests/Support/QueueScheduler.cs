namespace Barnabas.Coordination.Tests.Support;

/// <summary>Queues tasks until the test runs them on its own thread.</summary>
internal sealed class QueueScheduler : TaskScheduler
{
    private readonly Queue<Task> _tasks = new();

    public void RunAll()
    {
        while (_tasks.TryDequeue(out var task))
            TryExecuteTask(task);
    }

    /// <summary>Discards the queued tasks, as if their thread were blocked.</summary>
    public void DropAll() => _tasks.Clear();

    protected override IEnumerable<Task> GetScheduledTasks() => _tasks;

    protected override void QueueTask(Task task) => _tasks.Enqueue(task);

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;
}
