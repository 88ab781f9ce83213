using Barnabas.Protocol;
using Barnabas.Transport.Requests;

namespace Barnabas.Client.Networking;

/// <summary>A connection that has completed TLS, version negotiation and authentication. Thread-safe; owned by the pool.</summary>
public sealed class NodeConnection
{
    private readonly TimeSpan _requestTimeout;
    private readonly long? _renewalTimestamp;
    private readonly TimeProvider _time;

    internal NodeConnection(Node node, RequestConnection requests, ApiVersionTable versions, TimeSpan requestTimeout, long? renewalTimestamp, TimeProvider time)
    {
        Node = node;
        Requests = requests;
        Versions = versions;
        _requestTimeout = requestTimeout;
        _renewalTimestamp = renewalTimestamp;
        _time = time;
    }

    /// <summary>The remote node.</summary>
    public Node Node { get; }

    /// <summary>The API versions that the node supports.</summary>
    public ApiVersionTable Versions { get; }

    /// <summary>The underlying connection, for requests at a version of the caller's choice.</summary>
    public RequestConnection Requests { get; }

    /// <summary>Whether the connection is open. The pool replaces closed connections.</summary>
    public bool IsOpen => Requests.IsOpen;

    /// <summary>Whether re-authentication is due (KIP-368). In-flight requests continue, but new requests must get a connection from the pool.</summary>
    public bool IsWornOut => _renewalTimestamp is { } at && _time.GetTimestamp() >= at;

    /// <summary>Sends a request using the highest version that both sides support.</summary>
    /// <exception cref="UnsupportedVersionException">No common version can represent the request.</exception>
    /// <exception cref="DisconnectedException">The connection ended before the response.</exception>
    public Task<TResponse> SendAsync<TResponse>(IRequest<TResponse> request, CancellationToken cancellationToken, TimeSpan? timeout = null)
        where TResponse : IResponse, new() => Requests.SendAsync(request, Versions.Choose(request.ApiKey), timeout ?? _requestTimeout, cancellationToken);

    /// <summary>Sends at a version chosen with <see cref="ApiVersionTable.Choose"/>.</summary>
    public Task<TResponse> SendAsync<TResponse>(IRequest<TResponse> request, short version, CancellationToken cancellationToken, TimeSpan? timeout = null)
        where TResponse : IResponse, new() => Requests.SendAsync(request, version, timeout ?? _requestTimeout, cancellationToken);
}
