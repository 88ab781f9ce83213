using System.Net;
using System.Net.Sockets;
using Barnabas.Bench.Load;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Bench.Systems;

/// <summary>
/// Registers 100 brokers with a real controller and assigns topics to them. They have no logs and send heartbeats only on demand, so the controller needs a
/// long session timeout. Not thread-safe.
/// </summary>
internal sealed class MockBrokers(NodeClient controller) : IDisposable
{
    public const int Count = 100;
    public const int PartitionsPerTopic = 10;
    public const int Replicas = 3;
    private const int FirstId = 100;
    private const int TopicsPerRequest = 500;

    // All mock brokers advertise this socket, so that their address belongs to no other process.
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Dictionary<int, long> _epochs = [];
    private readonly Dictionary<(Uuid TopicId, int Index), int> _partitionEpochs = [];

    public static string TopicName(int topic) => $"topic-{topic}";

    /// <summary>Returns the replicas of a partition. The assignment is the same for both products, and gives each broker the same share.</summary>
    public static List<int> ReplicasOf(int topic, int partition) =>
        [.. Enumerable.Range((topic * PartitionsPerTopic) + partition, Replicas).Select(position => FirstId + (position % Count))];

    /// <summary>Registers and unfences all brokers.</summary>
    public async Task RegisterAsync(string clusterId)
    {
        _listener.Start();
        var port = (ushort)((IPEndPoint)_listener.LocalEndpoint).Port;
        var versions = await controller.SendAsync(new ApiVersionsRequest { ClientSoftwareName = "mock-broker", ClientSoftwareVersion = "1" }, version: 4);
        for (var id = FirstId; id < FirstId + Count; id++)
        {
            var request = new BrokerRegistrationRequest
            {
                BrokerId = id,
                ClusterId = clusterId,
                IncarnationId = Uuid.Random(Random.Shared),
                Listeners =
                [
                    new()
                    {
                        Name = "PLAINTEXT",
                        Host = "127.0.0.1",
                        Port = port,
                    },
                ],
                LogDirs = [Uuid.Random(Random.Shared)],
            };
            foreach (var feature in versions.SupportedFeatures)
                request.Features.Add(
                    new()
                    {
                        Name = feature.Name,
                        MinSupportedVersion = feature.MinVersion,
                        MaxSupportedVersion = feature.MaxVersion,
                    }
                );
            var response = await controller.SendAsync(request, version: 4);
            NodeClient.Check(response.ErrorCode, $"register broker {id}");
            _epochs[id] = response.BrokerEpoch;
            await SetFencedAsync(id, isFenced: false);
        }
    }

    public async Task CreateTopicsAsync(int count)
    {
        foreach (var topics in Enumerable.Range(0, count).Chunk(TopicsPerRequest))
        {
            var request = new CreateTopicsRequest();
            foreach (var topic in topics)
            {
                var creatable = new CreateTopicsRequest.CreatableTopic
                {
                    Name = TopicName(topic),
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                };
                for (var partition = 0; partition < PartitionsPerTopic; partition++)
                    creatable.Assignments.Add(new() { PartitionIndex = partition, BrokerIds = ReplicasOf(topic, partition) });
                request.Topics.Add(creatable);
            }
            foreach (var result in (await controller.SendAsync(request, version: 7)).Topics)
                NodeClient.Check(result.ErrorCode, $"create {result.Name}");
        }
    }

    /// <summary>Sends a heartbeat that requests fencing or unfencing.</summary>
    public async Task SetFencedAsync(int id, bool isFenced)
    {
        var request = new BrokerHeartbeatRequest
        {
            BrokerId = id,
            BrokerEpoch = _epochs[id],
            CurrentMetadataOffset = 1L << 40,
            WantFence = isFenced,
        };
        var response = await controller.SendAsync(request, version: 1);
        NodeClient.Check(response.ErrorCode, $"send a heartbeat of broker {id}");
        if (response.IsFenced != isFenced)
            throw new BenchException($"the controller did not {(isFenced ? "fence" : "unfence")} broker {id}");
    }

    /// <summary>Reverts the effects of one fencing: each leader expands its ISR, and then the preferred leaders are elected.</summary>
    /// <param name="topics">The current metadata of the affected topics.</param>
    public async Task RestoreAsync(IReadOnlyList<MetadataResponse.MetadataResponseTopic> topics)
    {
        var shrunk =
            from topic in topics
            from partition in topic.Partitions
            where partition.IsrNodes.Count < Replicas
            select (Topic: topic, Partition: partition);
        var election = new ElectLeadersRequest { TopicPartitions = [] };
        foreach (var led in shrunk.GroupBy(entry => entry.Partition.LeaderId))
        {
            var request = new AlterPartitionRequest { BrokerId = led.Key, BrokerEpoch = _epochs[led.Key] };
            foreach (var (topic, partition) in led)
            {
                // Metadata responses lack the partition epoch. The fencing, this request and the election each increment it.
                var key = (topic.TopicId, partition.PartitionIndex);
                var epoch = _partitionEpochs.GetValueOrDefault(key) + 1;
                var needsElection = partition.LeaderId != partition.ReplicaNodes[0];
                _partitionEpochs[key] = epoch + (needsElection ? 2 : 1);
                if (request.Topics.Count == 0 || request.Topics[^1].TopicId != topic.TopicId)
                    request.Topics.Add(new() { TopicId = topic.TopicId });
                request
                    .Topics[^1]
                    .Partitions.Add(
                        new()
                        {
                            PartitionIndex = partition.PartitionIndex,
                            LeaderEpoch = partition.LeaderEpoch,
                            PartitionEpoch = epoch,
                            NewIsr = partition.ReplicaNodes,
                        }
                    );
                if (needsElection)
                    election.TopicPartitions.Add(new() { Topic = topic.Name!, Partitions = [partition.PartitionIndex] });
            }
            var response = await controller.SendAsync(request, version: 2);
            NodeClient.Check(response.ErrorCode, "expand the ISRs");
            foreach (var result in response.Topics.SelectMany(topic => topic.Partitions))
                NodeClient.Check(result.ErrorCode, "expand an ISR");
        }
        var elected = await controller.SendAsync(election, version: 2);
        NodeClient.Check(elected.ErrorCode, "elect the preferred leaders");
        foreach (var result in elected.ReplicaElectionResults.SelectMany(topic => topic.PartitionResult))
            NodeClient.Check(result.ErrorCode, "elect a preferred leader");
    }

    public void Dispose() => _listener.Dispose();
}
