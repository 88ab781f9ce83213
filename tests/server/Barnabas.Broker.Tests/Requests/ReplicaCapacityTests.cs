using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Requests;

public sealed class ReplicaCapacityTests
{
    [Theory]
    [InlineData("orders", 200, 1, true)]
    [InlineData("orders", 202, 1, false)]
    [InlineData("orders", 101, 2, false)]
    [InlineData("__consumer_offsets", 500, 2, true)]
    public void A_broker_rejects_a_topic_if_its_share_of_the_replicas_does_not_fit(string name, int partitions, short replicationFactor, bool fits)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        delta.Replay(new RegisterBrokerRecord { BrokerId = 1 }, 0);
        delta.Replay(new RegisterBrokerRecord { BrokerId = 2 }, 1);
        var capacity = new ReplicaCapacity(nodeId: 1, defaultPartitions: 1, defaultReplicationFactor: 1, maxReplicas: 100);
        var request = new CreateTopicsRequest
        {
            Topics =
            [
                new()
                {
                    Name = name,
                    NumPartitions = partitions,
                    ReplicationFactor = replicationFactor,
                },
            ],
        };

        var error = Record.Exception(() => capacity.Check(delta.Apply(new(1, 1, 0)), request));

        Assert.Equal(fits ? null : ErrorCode.PolicyViolation, ((KafkaException?)error)?.ErrorCode);
    }
}
