using Barnabas.Coordination.Groups;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups;

public sealed class ImageTopicsTests
{
    private static readonly Uuid Id = new(7, 7);
    private MetadataImage _image = MetadataImage.Empty;
    private ImageTopics _topics = ImageTopics.Empty;

    public ImageTopicsTests() => Publish(10, new TopicRecord { Name = "t", TopicId = Id }, Partition(Id, 0));

    [Fact]
    public void Version_is_unchanged_by_ISR_leader_and_replica_changes()
    {
        Assert.Equal(
            10,
            Publish(
                11,
                new PartitionChangeRecord
                {
                    TopicId = Id,
                    PartitionId = 0,
                    Isr = [1],
                }
            )
        );
        Assert.Equal(
            10,
            Publish(
                12,
                new PartitionChangeRecord
                {
                    TopicId = Id,
                    PartitionId = 0,
                    Leader = 3,
                    Replicas = [3],
                    Isr = [3],
                }
            )
        );
    }

    [Fact]
    public void Version_changes_with_partition_counts_topic_identities_and_ACLs()
    {
        var recreated = new Uuid(8, 8);
        Assert.Equal(20, Publish(20, Partition(Id, 1)));
        Assert.Equal(
            30,
            Publish(
                30,
                new RemoveTopicRecord { TopicId = Id },
                new TopicRecord { Name = "t", TopicId = recreated },
                Partition(recreated, 0),
                Partition(recreated, 1)
            )
        );
        Assert.Equal(40, Publish(40, new AccessControlEntryRecord { Id = Id, ResourceName = "t" }));
        Assert.Equal(50, Publish(50, new RemoveTopicRecord { TopicId = recreated }));
    }

    [Fact]
    public void Version_changes_if_an_open_transaction_keeps_the_provenance_unchanged() => Assert.Equal(11, Publish(10, Partition(Id, 1)));

    [Fact]
    public void Version_changes_if_an_update_was_missed()
    {
        var missed = new MetadataDelta(_image);
        missed.Replay(Partition(Id, 1), 11);
        _image = missed.Apply(new MetadataProvenance(11, 0, 0));

        Assert.Equal(
            12,
            Publish(
                12,
                new PartitionChangeRecord
                {
                    TopicId = Id,
                    PartitionId = 0,
                    Isr = [1],
                }
            )
        );
    }

    private static PartitionRecord Partition(Uuid topicId, int index) =>
        new()
        {
            TopicId = topicId,
            PartitionId = index,
            Replicas = [1, 2],
            Isr = [1, 2],
            Leader = 1,
        };

    private long Publish(long offset, params IMetadataRecord[] records)
    {
        var delta = new MetadataDelta(_image);
        foreach (var record in records)
            delta.Replay(record, offset);
        _image = delta.Apply(new MetadataProvenance(offset, 0, 0));
        _topics = _topics.Next(delta, _image);
        return _topics.Version;
    }
}
