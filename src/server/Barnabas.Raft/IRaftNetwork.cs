using Barnabas.Protocol;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft;

/// <summary>Sends Raft requests to other controllers. Called on the Raft thread; responses may arrive on any thread.</summary>
public interface IRaftNetwork
{
    /// <summary>Sends a request and waits for its response.</summary>
    /// <param name="to">The destination endpoint.</param>
    /// <param name="request">The request.</param>
    /// <param name="timeout">The request timeout.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="PeerGoneException">The peer refused the connection.</exception>
    /// <exception cref="UnsupportedVersionException">The peer does not support the required request version.</exception>
    /// <exception cref="KafkaException">No response was received. A retry may succeed.</exception>
    Task<TResponse> SendAsync<TResponse>(VoterEndpoint to, IRequest<TResponse> request, TimeSpan timeout, CancellationToken cancellation)
        where TResponse : IResponse, new();
}

/// <summary>Thrown when a peer's process has exited: its connection was closed and new connections are refused.</summary>
public sealed class PeerGoneException(string message, Exception? inner = null) : KafkaException(ErrorCode.NetworkException, message, inner);
