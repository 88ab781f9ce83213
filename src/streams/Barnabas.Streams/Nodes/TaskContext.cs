using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.Nodes;

/// <summary>The task context that is passed to the user code of a node.</summary>
/// <param name="task">The task.</param>
/// <param name="node">The name of the node.</param>
/// <param name="stores">The stores that are connected to the node.</param>
internal class TaskContext(StreamTask task, string node, IReadOnlyCollection<string> stores) : ITaskContext
{
    public string TaskId => task.Id;

    public long StreamTime => task.StreamTime;

    public long WallClockTime => task.WallClockTime;

    public RecordOrigin? Origin => task.Gate.IsHeldByCurrentThread ? task.Origin : null;

    public TStore Store<TStore>(string name)
        where TStore : class =>
        !stores.Contains(name) && !task.IsGlobal(name)
            ? throw new TopologyException($"Processor {node} has no access to store {name}: connect the store to the processor in the topology.")
            : task.View<TStore>(name) ?? throw new TopologyException($"Store {name} is not of type {typeof(TStore).Name}.");

    public IDisposable Schedule(TimeSpan interval, PunctuationType type, Action<long> punctuate, DateTimeOffset? start = null)
    {
        punctuate = AsyncLambdas.RejectAsyncVoid(punctuate, nameof(Schedule));
        RequireStreamThread(nameof(Schedule));
        return task.Punctuations.Add(interval, type, Punctuate, type == PunctuationType.StreamTime ? task.StreamTime : task.WallClockTime, start);

        void Punctuate(long time)
        {
            try
            {
                punctuate(time);
            }
            catch (Exception error)
            {
                if (!task.ShouldSkipAfter(error, FailureStage.Processing, node))
                    throw;
            }
        }
    }

    public void RequestCommit() => task.RequestCommit();

    protected void RequireStreamThread(string method)
    {
        if (!task.Gate.IsHeldByCurrentThread)
            throw OutsideOfProcess(method);
    }

    private InvalidOperationException OutsideOfProcess(string method) =>
        task.Misuse(
            $"Processor {node} called {method} outside of Process or a punctuator, for example after an await or on another thread. "
                + "Use ProcessAsync for asynchronous work."
        );
}
