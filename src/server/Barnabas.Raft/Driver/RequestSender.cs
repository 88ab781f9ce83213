using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>Sends requests to other replicas and posts their results to the Raft thread.</summary>
internal sealed class RequestSender(IRaftNetwork network, EventLoop loop, MonotonicClock clock, ILogger logger) : IDisposable
{
    // A single refusal can come from a firewall that is being reloaded.
    private const long MinRefusalMs = 100;

    private readonly CancellationTokenSource _stopping = new();

    // An unexpected exception is logged once until the peer responds again. Used only on the Raft thread.
    private readonly HashSet<VoterEndpoint> _failingPeers = [];

    // The start of each peer's current series of refused connections. Used only on the Raft thread.
    private readonly Dictionary<VoterEndpoint, long> _refusedSinceMs = [];

    /// <summary>Sends a request and handles its response or error on the Raft thread.</summary>
    internal void Send<TResponse>(VoterEndpoint to, IRequest<TResponse> request, TimeSpan timeout, Action<TResponse?, KafkaException?> onResponse)
        where TResponse : class, IResponse, new()
    {
        _ = SendAsync();

        async Task SendAsync()
        {
            TResponse? response = null;
            KafkaException? error = null;
            try
            {
                response = await network.SendAsync(to, request, timeout, _stopping.Token);
            }
            catch (KafkaException e)
            {
                error = e;
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // The callback schedules the retry. Without it, an observer would never fetch again.
                error = new KafkaException(ErrorCode.NetworkException, e.Message, e);
                loop.Post(() => ReportFailure(to, request.ApiKey, e));
            }
            loop.Post(() =>
            {
                if (response is not null)
                    _failingPeers.Remove(to);
                onResponse(response, ConfirmRefusal(to, error));
            });
        }
    }

    /// <summary>Cancels the in-flight requests. The callback of a canceled request does not run.</summary>
    internal Task CancelAsync() => _stopping.CancelLaterAsync();

    public void Dispose() => _stopping.Dispose();

    /// <summary>Reports a refused connection as an ordinary network error, until the peer has kept refusing for some time.</summary>
    private KafkaException? ConfirmRefusal(VoterEndpoint peer, KafkaException? error)
    {
        if (error is not PeerGoneException)
        {
            _refusedSinceMs.Remove(peer);
            return error;
        }
        _refusedSinceMs.TryAdd(peer, clock.NowMs);
        return clock.NowMs - _refusedSinceMs[peer] >= MinRefusalMs ? error : new KafkaException(ErrorCode.NetworkException, error.Message, error);
    }

    private void ReportFailure(VoterEndpoint peer, ApiKey api, Exception error)
    {
        if (!_stopping.IsCancellationRequested && _failingPeers.Add(peer))
            RaftDriverLogMessages.RequestFailedUnexpectedly(logger, api, peer.Host, peer.Port, error.Message, error);
    }
}
