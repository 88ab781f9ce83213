using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>Sends requests to other replicas and posts their results to the Raft thread.</summary>
internal sealed class RequestSender(IRaftNetwork network, EventLoop loop, ILogger logger) : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();

    // An unexpected exception is logged once until the peer responds again. Used only on the Raft thread.
    private readonly HashSet<VoterEndpoint> _failingPeers = [];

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
                onResponse(response, error);
            });
        }
    }

    /// <summary>Cancels the in-flight requests. The callback of a canceled request does not run.</summary>
    internal Task CancelAsync() => _stopping.CancelLaterAsync();

    public void Dispose() => _stopping.Dispose();

    private void ReportFailure(VoterEndpoint peer, ApiKey api, Exception error)
    {
        if (!_stopping.IsCancellationRequested && _failingPeers.Add(peer))
            RaftDriverLogMessages.RequestFailedUnexpectedly(logger, api, peer.Host, peer.Port, error.Message, error);
    }
}
