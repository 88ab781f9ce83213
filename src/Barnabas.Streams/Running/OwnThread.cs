using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Barnabas.Protocol.Threading;

namespace Barnabas.Streams.Running;

/// <summary>
/// A thread that one loop returns to, by <c>await</c>, before it runs processors. They compute and block for as long as they like: on the thread pool they
/// would hold up heartbeats, fetches and the rest of the program. It is no synchronization context, so a processor may block on tasks of its own.
/// </summary>
internal sealed class OwnThread : INotifyCompletion, IDisposable
{
    private readonly BlockingCollection<Action> _continuations = [];
    private readonly Thread? _thread;

    public OwnThread(string name)
    {
        if (OneThread.Here is not null) return;
        _thread = new Thread(Run) { Name = name, IsBackground = true };
        _thread.Start();
    }

    public bool IsCompleted => _thread is null || _thread == Thread.CurrentThread;

    public OwnThread GetAwaiter() => this;

    public void OnCompleted(Action continuation) => _continuations.Add(continuation);

    public void GetResult() => ObjectDisposedException.ThrowIf(_continuations.IsAddingCompleted, this);

    public void Dispose() => _continuations.CompleteAdding();

    private void Run()
    {
        foreach (var continuation in _continuations.GetConsumingEnumerable()) continuation();
    }
}
