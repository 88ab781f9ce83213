namespace Barnabas.Storage;

/// <summary>The file deletions of one log directory that wait for <c>file.delete.delay.ms</c>. A full directory runs them early. Thread-safe.</summary>
internal sealed class DelayedDeletions
{
    private readonly LinkedList<Action> _waiting = [];

    public void Schedule(StorageWorkers workers, TimeSpan delay, Action delete)
    {
        LinkedListNode<Action> deletion;
        lock (_waiting)
            deletion = _waiting.AddLast(delete);
        workers.Schedule(delay, () => Run(deletion));
    }

    /// <summary>Runs all waiting deletions on the caller's thread.</summary>
    public void RunAll()
    {
        while (First() is { } deletion)
            Run(deletion);
    }

    private LinkedListNode<Action>? First()
    {
        lock (_waiting)
            return _waiting.First;
    }

    private void Run(LinkedListNode<Action> deletion)
    {
        lock (_waiting)
        {
            if (deletion.List is null)
                return;
            _waiting.Remove(deletion);
        }

        deletion.Value();
    }
}
