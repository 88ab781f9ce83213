using System.Buffers;
using System.Net.Sockets;
using Barnabas.Client.Consumer;
using Barnabas.Client.Memory;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Buffers;
using Barnabas.Protocol.Messages;
using Barnabas.Transport;
using Barnabas.Transport.Requests;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Networking;

/// <summary>Opens a connection and performs the handshakes: transport, TLS, API versions (KIP-35, KIP-511), SASL.</summary>
internal sealed class NodeConnector(ClientOptions options, ClientEnvironment environment, ILogger logger)
{
    private const int PersistentRejections = 3;
    private const string OpeningPhase = "name resolution or the TCP handshake";
    private const string NegotiationPhase = "the ApiVersions request";

    // A broker that has just started may be unable to validate logins for a moment.
    private static readonly TimeSpan PersistentDuration = TimeSpan.FromSeconds(10);

    private readonly RequestConnectionOptions _requestOptions = new()
    {
        ClientId = options.ClientId,
        RequestTimeout = options.RequestTimeout,
        // Fetch responses are usually larger than the arrays that ByteArrayPool retains, and the shared pool trims itself automatically.
        Frames = options switch
        {
            ConsumerOptions { FetchMemoryBytes: < long.MaxValue } => FramePool.Instance,
            ConsumerOptions { HasSmallFetches: false } => ArrayPool<byte>.Shared,
            _ => ByteArrayPool.Instance,
        },
    };

    private readonly ITransport _transport = TransportOf(options, environment.Transport);

    // The nodes of a cluster have no bootstrap servers. Their peers implement KIP-511, so a closed connection always means a failure.
    private readonly ApiVersionsFallback? _fallback = options.BootstrapServers is [] ? null : new(environment.Time);
    private volatile KafkaException? _lastRejection;
    private volatile bool _isRejectionLasting;
    private long _firstRejectedAt;
    private int _rejectedLogins;

    public Random Random => environment.Random;

    /// <summary>The time after which an idle connection is closed; null for no limit.</summary>
    public TimeSpan? IdleLimit { get; } = IdleLimits.Of(options);

    /// <summary>The authentication error, if logins have kept failing for some time without a successful connection; otherwise null.</summary>
    public KafkaException? PersistentLoginFailure => Volatile.Read(ref _rejectedLogins) >= PersistentRejections && _isRejectionLasting ? _lastRejection : null;

    public async Task<NodeConnection> ConnectAsync(Node node, int failures, CancellationToken cancellationToken)
    {
        var timeout = SetupTimeout(failures);
        using var deadline = new CancellationTokenSource(timeout, environment.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var attempt = new Attempt(node);
        using var stall = environment.WarnIfStalled(seconds =>
            ClientLogMessages.ConnectStalled(logger, node, seconds, new(attempt.Phase, attempt.PendingCause))
        );
        try
        {
            var (requests, versions) = await OpenAndNegotiateAsync(attempt, linked.Token);
            attempt.Phase = "the SASL login";
            var renewal = environment.Authenticator is null ? null : await environment.Authenticator.AuthenticateAsync(requests, versions, node, linked.Token);
            ClientLogMessages.Connected(logger, node);
            Volatile.Write(ref _rejectedLogins, 0);
            return new NodeConnection(node, requests, versions, options.RequestTimeout, IdleLimit, renewal, environment.Time);
        }
        catch (Exception error)
        {
            await attempt.CloseAsync(hasFailed: !cancellationToken.IsCancellationRequested);
            if (cancellationToken.IsCancellationRequested)
                throw;
            if (error is not (TransportException or OperationCanceledException or KafkaException))
                throw;
            var reason = error is OperationCanceledException ? $"no connection within {timeout.TotalMilliseconds:0} ms" : error.Message.TrimEnd('.');
            var cause = ConnectionFailures.CauseOf(error, node, attempt.Phase == NegotiationPhase, environment.Security is not null);
            if (attempt.Phase == NegotiationPhase && IsClosedByPeer(error))
                reason += environment.Security is null ? " (does it expect TLS?)" : " (does it require a client certificate?)";
            // ClusterMetadata reports unresolvable bootstrap hosts.
            if (node.Id >= 0 || error is not TransportException { UnresolvedHost: not null })
                ClientLogMessages.ConnectFailed(logger, node, new(reason, cause) { IsTlsHandshake = error is TransportException { IsTlsHandshake: true } });
            error.Because(cause);
            if (error is KafkaException { ErrorCode: ErrorCode.SaslAuthenticationFailed } rejection)
            {
                _lastRejection = rejection;
                if (Interlocked.Increment(ref _rejectedLogins) == 1)
                    Volatile.Write(ref _firstRejectedAt, environment.Time.GetTimestamp());
                _isRejectionLasting = environment.Time.GetElapsedTime(Volatile.Read(ref _firstRejectedAt)) >= PersistentDuration;
            }

            if (error is KafkaException and not DisconnectedException)
                throw;
            throw new DisconnectedException($"Connection to node {node} could not be established: {reason}", error);
        }
    }

    /// <summary>Renews a connection's SASL session. If that fails, for example because the principal has changed, closes it and returns null.</summary>
    public async Task<NodeConnection?> ReauthenticateAsync(NodeConnection connection, CancellationToken cancellationToken)
    {
        var (node, requests, versions) = (connection.Node, connection.Requests, connection.Versions);
        using var deadline = new CancellationTokenSource(SetupTimeout(failures: 0), environment.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var renewal = await environment.Authenticator!.AuthenticateAsync(requests, versions, node, linked.Token);
            return new NodeConnection(node, requests, versions, options.RequestTimeout, IdleLimit, renewal, environment.Time);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            requests.Close($"re-authentication failed: {error.Message}");
            await requests.DisposeAsync();
            return null;
        }
    }

    // As in Kafka, the timeout grows with each failure to tolerate slow networks (KIP-601).
    private TimeSpan SetupTimeout(int failures) =>
        Timeouts.Limit(new Backoff(options.ConnectionSetupTimeout, options.ConnectionSetupTimeoutMax, environment.Random).After(failures + 1));

    private static bool IsClosedByPeer(Exception error) => error is DisconnectedException { InnerException: not TimeoutException };

    private static ITransport TransportOf(ClientOptions options, ITransport transport)
    {
        transport = transport.WithBuffers(options.ReceiveBufferBytes, options.SendBufferBytes);
        return options.BrokerAddressFamily switch
        {
            IPFamily.V4 => transport.WithAddressFamily(AddressFamily.InterNetwork),
            IPFamily.V6 => transport.WithAddressFamily(AddressFamily.InterNetworkV6),
            _ => transport,
        };
    }

    // If the peer closes the connection, an older version is tried immediately. After a timeout, the next attempt uses it.
    private async Task<(RequestConnection, ApiVersionTable)> OpenAndNegotiateAsync(Attempt attempt, CancellationToken cancellationToken)
    {
        var node = attempt.Node;
        var version = _fallback?.VersionFor(node) ?? ApiVersionsFallback.Newest;
        for (var isRepeated = false; ; )
        {
            var requests = await OpenAsync(attempt, cancellationToken);
            attempt.Phase = NegotiationPhase;
            try
            {
                var versions = await NegotiateAsync(requests, version, cancellationToken);
                if (_fallback is null || _fallback.OnResponse(node, version, versions) || isRepeated)
                    return (requests, versions);
                // A SASL listener accepts only one ApiVersions request per connection.
                (version, isRepeated) = (ApiVersionsFallback.Newest, true);
                await attempt.CloseAsync(hasFailed: false);
            }
            catch (Exception error) when (error is DisconnectedException or OperationCanceledException)
            {
                if (_fallback?.OnNoResponse(node, version) is not { } older || !IsClosedByPeer(error))
                    throw;
                ClientLogMessages.RetryingOlderApiVersions(logger, node, version, older);
                version = older;
                await attempt.CloseAsync(hasFailed: true);
            }
        }
    }

    private async Task<RequestConnection> OpenAsync(Attempt attempt, CancellationToken cancellationToken)
    {
        var node = attempt.Node;
        attempt.Phase = OpeningPhase;
        var connection = attempt.Socket = await _transport.ConnectAsync(node.Host, node.Port, cancellationToken);
        attempt.Phase = "the TLS handshake";
        if (environment.Security is not null)
            connection = await environment.Security.SecureAsync(connection, node, cancellationToken);
        return attempt.Requests = new RequestConnection(connection, $"node {node}", _requestOptions, environment.Time, logger);
    }

    private async Task<ApiVersionTable> NegotiateAsync(RequestConnection connection, short version, CancellationToken cancellationToken)
    {
        while (true)
        {
            var request = new ApiVersionsRequest();
            if (version >= 3)
                (request.ClientSoftwareName, request.ClientSoftwareVersion) = ("barnabas", ClientVersion.Text);
            var response = await connection.SendAsync(request, version, options.ApiVersionsTimeout ?? options.RequestTimeout, cancellationToken);
            if (response.ErrorCode == ErrorCode.None)
                return new ApiVersionTable(response);
            if (response.ErrorCode != ErrorCode.UnsupportedVersion || version == 0)
                throw response.ErrorCode.ToException();

            // The node responds with version 0 and lists its highest supported version. If it lists nothing, it supports only version 0.
            short fallback = 0;
            foreach (var api in response.ApiKeys)
            {
                if (api.ApiKey == (short)ApiKey.ApiVersions)
                    fallback = api.MaxVersion;
            }

            version = fallback < version ? fallback : (short)0;
        }
    }

    /// <summary>The progress of one call to <see cref="ConnectAsync"/>, and the connection that it has opened.</summary>
    private sealed class Attempt(Node node)
    {
        public Node Node => node;

        public string Phase { get; set; } = "";

        public FailureCause PendingCause =>
            Phase != OpeningPhase ? FailureCause.BrokerUnresponsive
            : node.Id < 0 ? FailureCause.BootstrapPending
            : FailureCause.AdvertisedUnreachable;

        public ITransportConnection? Socket { get; set; }

        public RequestConnection? Requests { get; set; }

        public async ValueTask CloseAsync(bool hasFailed)
        {
            if (Requests is not null)
                await Requests.DisposeAsync();
            if (hasFailed)
                Socket?.OnHandshakeFailed();
            (Socket, Requests) = (null, null);
        }
    }
}
