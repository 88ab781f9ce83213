using System.Collections.Concurrent;
using Barnabas.Broker.Node;
using Barnabas.Client.Networking;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft;
using Barnabas.Raft.Quorum;
using Barnabas.Transport;
using Barnabas.Transport.Requests;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Cluster;

/// <summary>
/// Sends requests to other nodes through the shared client transport. The client is created on first use, so a single node never creates it. Requests are sent
/// once; the caller decides whether to retry.
/// </summary>
internal sealed class NodeNetwork : IRaftNetwork, IAsyncDisposable
{
    private readonly OutgoingLogin _login;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly OutgoingTls? _tls;
    private readonly Lazy<AddressClient> _client;
    private readonly Lazy<AddressClient> _fetcherClient;

    // Peers that cannot be reached, and (true) those with which authentication fails. Only a change is logged.
    private readonly ConcurrentDictionary<(string Host, int Port), bool> _unreachable = new();

    /// <param name="login">How this node authenticates.</param>
    /// <param name="environment">The network and the clock.</param>
    /// <param name="logger">Receives changes in the reachability of peers.</param>
    /// <param name="fetcherReceiveBufferBytes">The socket receive buffer of replica fetchers, or null to let the operating system size it.</param>
    public NodeNetwork(OutgoingLogin login, NodeEnvironment environment, ILogger logger, int? fetcherReceiveBufferBytes = null)
    {
        (_login, _time, _logger) = (login, environment.Time, logger);
        _tls = login.UsesTls ? new OutgoingTls(login, _time, logger) : null;
        _client = new(() => login.CreateClient(environment, _tls));
        _fetcherClient = fetcherReceiveBufferBytes is { } bytes
            ? new(() => login.CreateClient(environment with { Transport = environment.Transport.WithBuffers(bytes, null) }, _tls))
            : _client;
    }

    /// <summary>The traffic of the connections that carry Raft's fetches and elections.</summary>
    public ConnectionTraffic RaftTraffic { get; } = new();

    public async ValueTask DisposeAsync()
    {
        if (_client.IsValueCreated)
            await _client.Value.DisposeAsync();
        if (_fetcherClient != _client && _fetcherClient.IsValueCreated)
            await _fetcherClient.Value.DisposeAsync();
    }

    /// <summary>Applies a dynamic change of the key store or trust store to new connections, and warns about a change of the SASL login.</summary>
    public void Reconfigure(BrokerConfig config, IReadOnlyCollection<string> altered)
    {
        _tls?.Reconfigure(config, altered);
        if (altered.Any(key => key.EndsWith("sasl.jaas.config", StringComparison.Ordinal)) && _login.HasOtherCredentialsIn(config))
            ClusterLogMessages.DynamicLoginIgnored(_logger, _login.Listener);
    }

    public Task<TResponse> SendAsync<TResponse>(VoterEndpoint to, IRequest<TResponse> request, TimeSpan timeout, CancellationToken cancellation)
        where TResponse : IResponse, new() => SendAsync(to, ChannelOf(request), request, timeout, cancellation);

    /// <summary>Sends a request on the connection of one replica fetcher.</summary>
    /// <exception cref="KafkaException">There was no response.</exception>
    public Task<TResponse> SendAsFetcherAsync<TResponse>(
        VoterEndpoint to,
        int fetcherId,
        IRequest<TResponse> request,
        TimeSpan timeout,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() => SendAsync(to, ChannelOfFetcher(fetcherId), request, timeout, cancellation);

    /// <summary>
    /// Fetches records on the connection of one replica fetcher. The caller disposes the response. Cancelling <c>disconnect</c> closes the
    /// connection, which fails the request.
    /// </summary>
    /// <exception cref="KafkaException">There was no response.</exception>
    public Task<PooledResponse<FetchResponse>> FetchAsync(
        VoterEndpoint to,
        int fetcherId,
        FetchRequest request,
        TimeSpan timeout,
        CancellationToken disconnect,
        CancellationToken cancellation
    ) => SendCoreAsync(to.Host, to.Port, ChannelOfFetcher(fetcherId), request, timeout, cancellation, async (connection, token) =>
        {
            using var closing = disconnect.UnsafeRegister(static state => ((RequestConnection)state!).Close("the fetch was abandoned"), connection.Requests);
            return await connection.Requests.SendPooledAsync(request, connection.Versions.Choose(ApiKey.Fetch, LowestVersion(request)), timeout, token);
        });

    private Task<TResponse> SendAsync<TResponse>(VoterEndpoint to, int channel, IRequest<TResponse> request, TimeSpan timeout, CancellationToken cancellation)
        where TResponse : IResponse, new() =>
        SendCoreAsync(to.Host, to.Port, channel, request, timeout, cancellation, (connection, token) =>
            connection.SendAsync(request, connection.Versions.Choose(request.ApiKey, LowestVersion(request)), token, timeout)
        );

    private async Task<T> SendCoreAsync<T>(
        string host,
        int port,
        int channel,
        IRequest request,
        TimeSpan timeout,
        CancellationToken cancellation,
        Func<NodeConnection, CancellationToken, Task<T>> send
    )
    {
        using var deadline = new CancellationTokenSource(timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            return await send(await ConnectAsync(host, port, channel, either.Token), either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new KafkaException(ErrorCode.RequestTimedOut, $"{request.ApiKey} request to {host}:{port} timed out after {timeout.TotalMilliseconds:0} ms");
        }
    }

    private async Task<NodeConnection> ConnectAsync(string host, int port, int channel, CancellationToken cancellation)
    {
        try
        {
            var connection = await (channel < 0 ? _fetcherClient : _client).Value.ConnectChannelAsync(host, port, channel, cancellation);
            if (channel is (int)ApiKey.Fetch or (int)ApiKey.Vote)
                connection.Requests.Traffic = RaftTraffic;
            if (!_unreachable.IsEmpty && _unreachable.TryRemove((host, port), out _))
                ClusterLogMessages.NodeBack(_logger, host, port);
            return connection;
        }
        catch (KafkaException error)
        {
            var settings = _login.SettingsAtFault(error);
            var hasSettingsError = settings is not null;
            if (!_unreachable.TryGetValue((host, port), out var known) || known != hasSettingsError)
            {
                _unreachable[(host, port)] = hasSettingsError;
                if (settings is not null)
                    ClusterLogMessages.AuthenticationFailed(_logger, host, port, error.Message, settings);
                else
                    ClusterLogMessages.NodeAway(_logger, host, port, error.InnerException?.Message ?? error.Message);
            }
            if (error.InnerException is TransportException { IsRefused: true })
                throw new PeerGoneException(error.Message, error);
            throw;
        }
    }

    /// <summary>
    /// Selects the connection for a request. A peer handles a connection's requests one at a time, and many requests wait for records, replication or the
    /// controller. Each API therefore has its own connection, except that short requests with a common purpose share a connection.
    /// </summary>
    private static int ChannelOf(IRequest request) =>
        (int)(
            request.ApiKey switch
            {
                ApiKey.FetchSnapshot => ApiKey.Fetch,
                ApiKey.BeginQuorumEpoch or ApiKey.EndQuorumEpoch => ApiKey.Vote,
                ApiKey.BrokerRegistration or ApiKey.ControllerRegistration or ApiKey.AssignReplicasToDirs or ApiKey.AllocateProducerIds =>
                    ApiKey.AlterPartition,
                var other => other,
            }
        );

    private static int ChannelOfFetcher(int fetcherId) => -1 - fetcherId;

    private static short LowestVersion(IRequest request) =>
        request switch
        {
            // Pre-vote (KIP-996) requires Vote v2.
            VoteRequest { Topics: [{ Partitions: [{ PreVote: true }] }] } => 2,
            // Fetch v15 moved the replica id into ReplicaState.
            FetchRequest => 15,
            // AlterPartition v3 added broker epochs to the ISR.
            AlterPartitionRequest => 3,
            // Brokers use v4 or later. Adding partitions on behalf of a client requires v5.
            AddPartitionsToTxnRequest { Transactions: [{ VerifyOnly: false }, ..] } => 5,
            AddPartitionsToTxnRequest => 4,
            _ => 0,
        };
}
