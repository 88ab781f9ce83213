using Barnabas.Broker.Cluster;
using Barnabas.Broker.Node;
using Barnabas.Broker.Replication;
using Barnabas.Client;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Testing.Worlds;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Testing.Tests.Tiered;

/// <summary>Sends single requests to any replica. A request without a response throws a <see cref="KafkaException"/>.</summary>
internal sealed class WireClient(SimulatedCluster cluster, ClientEnvironment client) : IAsyncDisposable
{
    private const int DebuggingReplicaId = -2;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly NodeNetwork _network = new(
        OutgoingLogin.ToBrokers(cluster.Nodes[0].Config),
        new NodeEnvironment(client.Transport!, cluster.Nodes[0].Disks, client.Time, cluster.World.NewRandom(), NullLoggerFactory.Instance),
        NullLogger.Instance
    );

    /// <summary>Fetches from partitions of one topic, and waits up to 500 ms for records.</summary>
    internal async Task<List<FetchResponse.PartitionData>> FetchAsync(
        int broker,
        Uuid topicId,
        IEnumerable<(int Partition, long Offset)> positions,
        int maxBytes = 1 << 20,
        bool readsCommitted = false
    )
    {
        var partitions = positions.Select(at => new FetchRequest.FetchPartition
        {
            Partition = at.Partition,
            FetchOffset = at.Offset,
            PartitionMaxBytes = maxBytes,
        });
        var request = new FetchRequest
        {
            MaxWaitMs = 500,
            MinBytes = 1,
            IsolationLevel = (sbyte)(readsCommitted ? 1 : 0),
            Topics = [new() { TopicId = topicId, Partitions = [.. partitions] }],
        };
        return (await SendAsync(broker, request)).Responses.Single().Partitions;
    }

    internal async Task<ListOffsetsResponse.ListOffsetsPartitionResponse> ListOffsetAsync(int broker, TopicIdPartition partition, long timestamp) =>
        (await SendAsync(broker, ListOffsetsRequests.Create(DebuggingReplicaId, [(partition, -1)], timestamp))).Topics.Single().Partitions.Single();

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    private Task<TResponse> SendAsync<TResponse>(int broker, IRequest<TResponse> request)
        where TResponse : IResponse, new() =>
        _network.SendAsync(new VoterEndpoint("CLIENTS", cluster.HostOfNode(broker), SimulatedCluster.ClientPort), request, Timeout, CancellationToken.None);
}
