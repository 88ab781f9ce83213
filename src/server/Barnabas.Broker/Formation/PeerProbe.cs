using Barnabas.Broker.Cluster;
using Barnabas.Broker.Node;
using Barnabas.Client.Networking;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Formation;

/// <summary>Queries other controllers for a node that is not formatted yet. Not thread-safe.</summary>
internal sealed class PeerProbe : IAsyncDisposable
{
    private const sbyte ControllerEndpoints = 2;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly BrokerConfig _config;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly OutgoingLogin _login;
    private readonly Lazy<AddressClient> _client;
    private readonly HashSet<(string Host, int Port)> _warned = [];

    public PeerProbe(BrokerConfig config, NodeEnvironment environment, ILogger logger)
    {
        (_config, _time, _logger, _login) = (config, environment.Time, logger, OutgoingLogin.ToControllers(config));

        // A node without peers need not have a usable login.
        _client = new(() => _login.CreateClient(environment));
    }

    public ValueTask DisposeAsync() => _client.IsValueCreated ? _client.Value.DisposeAsync() : ValueTask.CompletedTask;

    public async Task<List<Peer>> QueryAsync(IEnumerable<(string Host, int Port)> addresses, CancellationToken cancellation)
    {
        List<Peer> peers = [];
        foreach (var (host, port) in addresses)
        {
            var voterId = _config.QuorumVoters.Where(voter => voter.Host == host && voter.Port == port).Select(voter => (int?)voter.Id).FirstOrDefault();
            var (state, clusterId) = await QueryAsync(host, port, needsLeader: _config.IsController && voterId is not null, cancellation);
            peers.Add(new Peer($"{host}:{port}", voterId, state, clusterId));
        }
        return peers;
    }

    private async Task<(PeerState State, string? ClusterId)> QueryAsync(string host, int port, bool needsLeader, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            var connection = await _client.Value.ConnectAsync(host, port, ConnectionRole.Regular, either.Token);
            var cluster = await connection.SendAsync(new DescribeClusterRequest { EndpointType = ControllerEndpoints }, either.Token, Timeout);

            // Apache Kafka reports no id until it has loaded metadata, which may need this node's vote.
            if (cluster.ErrorCode == ErrorCode.UnsupportedVersion && _config.GetOptionalString("barnabas.cluster.id") is { } configured)
                cluster.ClusterId = configured;
            if (cluster.ClusterId.Length == 0)
                return cluster.ErrorCode == FormationListener.Unformatted ? (PeerState.Unformatted, null) : throw new KafkaException(cluster.ErrorCode);
            if (!needsLeader)
                return (PeerState.Formatted, cluster.ClusterId);
            var quorum = await connection.SendAsync(DescribeMetadataQuorum(), either.Token, Timeout);
            if (quorum.ErrorCode == ErrorCode.ClusterAuthorizationFailed && _warned.Add((host, port)))
                FormationLogMessages.DescribeQuorumDenied(_logger, host, port);
            var isLeader = quorum.Topics is [{ Partitions: [{ ErrorCode: ErrorCode.None, HighWatermark: > 0 }] }];
            return (isLeader ? PeerState.Leader : PeerState.Formatted, cluster.ClusterId);
        }
        catch (KafkaException error)
        {
            if (error.ErrorCode == ErrorCode.ClusterAuthorizationFailed && _warned.Add((host, port)))
                ClusterLogMessages.ClusterIdDenied(_logger, host, port);
            else if (_login.SettingsAtFault(error) is { } settings && _warned.Add((host, port)))
                ClusterLogMessages.AuthenticationFailed(_logger, host, port, error.Message, settings);
            return (PeerState.Unreachable, null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (PeerState.Unreachable, null);
        }
    }

    public static DescribeQuorumRequest DescribeMetadataQuorum() =>
        new() { Topics = [new() { TopicName = LogFileNames.ClusterMetadataTopic, Partitions = [new() { PartitionIndex = 0 }] }] };
}
