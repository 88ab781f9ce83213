using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Networking;

/// <summary>
/// Runs a read-only operation that any node can serve. A frozen broker keeps its connections open and accepts new ones, so only a timeout would
/// reveal it. The next node is therefore tried after a short delay, while the earlier attempts continue, and the first result wins.
/// </summary>
internal static class HedgedRequest
{
    /// <summary>How long a node may take before another one is queried too.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    /// <param name="nodes">The nodes in order of preference.</param>
    /// <param name="attempt">Queries one node. Attempts that lose run to completion, and their results are ignored.</param>
    /// <param name="onFailure">Receives the retriable errors of the attempts that fail before one succeeds.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="NoNodeAvailableException">All attempts failed with retriable errors. Any other error is thrown at once.</exception>
    public static async Task<T> RunAsync<T>(IReadOnlyList<Node> nodes, Func<Node, Task<T>> attempt, Action<Node, KafkaException>? onFailure, TimeProvider time)
    {
        OneThread.LeaveCallersContext();
        var running = new List<(Node Node, Task<T> Result)>();
        KafkaException? last = null;
        for (var next = 0; next < nodes.Count || running.Count > 0; )
        {
            if (next < nodes.Count)
                running.Add((nodes[next], attempt(nodes[next++])));
            if (!running.Exists(static entry => entry.Result.IsCompleted))
            {
                Task any = Task.WhenAny(running.Select(static async entry => await entry.Result.Ended()));
                await any.WaitAsync(next < nodes.Count ? Delay : Timeout.InfiniteTimeSpan, time).Ended();
            }

            foreach (var finished in running.FindAll(static entry => entry.Result.IsCompleted))
            {
                running.Remove(finished);
                try
                {
                    return await finished.Result;
                }
                catch (KafkaException error) when (ErrorClassification.IsRetriable(error))
                {
                    last = error;
                    onFailure?.Invoke(finished.Node, error);
                }
            }
        }

        throw new NoNodeAvailableException(last);
    }
}
