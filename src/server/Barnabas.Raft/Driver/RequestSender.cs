using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Threading;

namespace Barnabas.Raft.Driver;

/// <summary>Sends requests to other replicas and posts their results to the Raft thread.</summary>
internal sealed class RequestSender(IRaftNetwork network, EventLoop loop) : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();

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
            loop.Post(() => onResponse(response, error));
        }
    }

    /// <summary>Cancels the in-flight requests. The callback of a canceled request does not run.</summary>
    internal Task CancelAsync() => _stopping.CancelLaterAsync();

    public void Dispose() => _stopping.Dispose();
}
