using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Runtime;

public sealed class CoordinatorPartitionCountTests
{
    [Fact]
    public void The_actual_partition_count_overrides_the_configured_one_and_an_increase_is_logged()
    {
        var (logger, image, topicId) = (new RecordingLogger(), MetadataImage.Empty, new Uuid(1, 2));
        using var coordinator = new GroupCoordinatorService(
            ShardHarness.DefaultConfig,
            new(-1, 5_000, 1_000, CompressionType.None),
            new MemoryLogs(),
            new ManualTimeProvider(),
            new Random(1),
            new QueueScheduler(),
            logger
        );
        coordinator.Start(image, 50);
        Assert.Equal('g' % 50, coordinator.PartitionFor("g"));

        Publish(new TopicRecord { Name = GroupCoordinatorService.TopicName, TopicId = topicId }, Partition(0));
        Assert.Equal(0, coordinator.PartitionFor("g"));
        Assert.Empty(logger.Warnings);

        Publish(Partition(1));
        Assert.Equal(0, coordinator.PartitionFor("g"));
        Assert.Contains("changed from 1 to 2", Assert.Single(logger.Warnings), StringComparison.Ordinal);

        PartitionRecord Partition(int index) =>
            new()
            {
                TopicId = topicId,
                PartitionId = index,
                Replicas = [2],
                Isr = [2],
                Leader = 2,
            };

        void Publish(params IMetadataRecord[] records)
        {
            var delta = new MetadataDelta(image);
            foreach (var record in records)
                delta.Replay(record, 0);
            image = delta.Apply(new MetadataProvenance(0, 1, 1));
            coordinator.OnMetadataUpdate(delta, image, localId: 1);
        }
    }
}
