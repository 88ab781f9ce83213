using Barnabas.Protocol.Threading;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Threading;

namespace Barnabas.Raft.Driver;

/// <summary>The timeout after which this replica starts an election. It is postponed while the disk is full. Used only on the Raft thread.</summary>
internal sealed class ElectionTimer(RaftOptions options, RaftNode node, QuorumStateStore stateStore, EventLoop loop, ActionExecutor executeActions)
{
    private static readonly TimeSpan ShortElectionDelay = TimeSpan.FromMilliseconds(30);
    private IDisposable? _timer;

    internal void Reset(RaftAction.AwaitElection wait)
    {
        _timer?.Dispose();
        var jitter = options.Random.NextDouble();
        var timeout = wait.Wait switch
        {
            ElectionWait.LeaderSilence => options.FetchTimeout,
            ElectionWait.Election => options.ElectionTimeout * (1 + jitter),
            ElectionWait.Moment => ShortElectionDelay * jitter,
            _ => TimeSpan.FromMilliseconds(
                ExponentialBackoff.After(wait.Step + 1, ShortElectionDelay, options.ElectionBackoffMax).TotalMilliseconds * (0.5 + (jitter / 2))
            ),
        };
        var epoch = node.Epoch;
        _timer = loop.PostDelayed(timeout, () =>
        {
            if (stateStore.CanWrite())
                executeActions(node.ElectionTimedOut(epoch));
            else if (epoch == node.Epoch)
                Reset(wait);
        });
    }

    internal void Cancel() => _timer?.Dispose();
}
