using Barnabas.Protocol;
using Barnabas.Raft.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>Queues work on the Raft thread for callers that await its result. An exception is logged and stops the loop. Thread-safe.</summary>
internal sealed class LoopInvoker(int nodeId, EventLoop loop, ILogger logger)
{
    /// <summary>Runs a function on the Raft thread and returns its result.</summary>
    /// <exception cref="KafkaException">The node is stopping (BROKER_NOT_AVAILABLE).</exception>
    internal Task<T> InvokeAsync<T>(Func<T> work)
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isPosted = loop.Post(
            () =>
            {
                try
                {
                    completion.SetResult(work());
                }
                catch (Exception e)
                {
                    RaftDriverLogMessages.Failed(logger, e);
                    throw;
                }
            },
            e => completion.TrySetException(e)
        );
        if (!isPosted)
            completion.SetException(new KafkaException(ErrorCode.BrokerNotAvailable, $"Node {nodeId} is stopping."));
        return completion.Task;
    }
}
