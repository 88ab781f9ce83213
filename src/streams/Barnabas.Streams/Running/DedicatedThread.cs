using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Barnabas.Protocol.Threading;

namespace Barnabas.Streams.Running;

/// <summary>
/// A dedicated thread that a loop switches to with <c>await</c> before it runs processors. Processors may compute or block indefinitely, which on the thread
/// pool would delay heartbeats, fetches and the rest of the application. There is no synchronization context, so a processor can safely block on tasks.
/// </summary>
internal sealed class DedicatedThread : INotifyCompletion, IDisposable
{
    private readonly BlockingCollection<Action> _continuations = [];
    private readonly Thread? _thread;

    public DedicatedThread(string name)
    {
        if (OneThread.Here is not null)
            return;
        _thread = new Thread(Run) { Name = name, IsBackground = true };
        _thread.Start();
    }

    public bool IsCompleted => _thread is null || _thread == Thread.CurrentThread;

    public DedicatedThread GetAwaiter() => this;

    public void OnCompleted(Action continuation) => _continuations.Add(continuation);

    public void GetResult() => ObjectDisposedException.ThrowIf(_continuations.IsAddingCompleted, this);

    public void Dispose() => _continuations.CompleteAdding();

    private void Run()
    {
        foreach (var continuation in _continuations.GetConsumingEnumerable())
            continuation();
    }
}
