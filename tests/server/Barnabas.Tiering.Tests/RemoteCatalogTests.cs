using Barnabas.Protocol;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Tiering.Tests;

public sealed class RemoteCatalogTests
{
    private readonly RemoteCatalog _catalog = new();

    // The partitions in which Apache Kafka 4.3.1 stored the records of two topics.
    [Theory]
    [InlineData("R_9r1bNST-2SFfI-FeMvhA", 1)]
    [InlineData("C0BkA2rjTz6RzChVEv1oHg", 4)]
    public void A_partition_has_the_same_metadata_partition_as_in_Apache_Kafka(string topicId, int expected) =>
        Assert.Equal(expected, RemoteLogRecords.PartitionOf(new(Uuid.Parse(topicId), "t", 0), partitionCount: 5));

    [Theory]
    [InlineData("1", true)]
    [InlineData("1 1 0", true)]
    [InlineData("1 3", true)]
    [InlineData("", false)]
    [InlineData("1 2", false)]
    [InlineData("2 1", false)]
    [InlineData("2 3 1", false)]
    public void A_segment_is_readable_only_between_the_end_of_its_copy_and_the_start_of_its_deletion(string states, bool isReadable)
    {
        var segment = Segment("t");
        _catalog.Apply(RemoteLogRecords.CopyStarted(segment, 1, 0));

        foreach (var state in states.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Enum.Parse<RemoteSegmentState>))
            _catalog.Apply(state == 0 ? RemoteLogRecords.CopyStarted(segment, 1, 0) : RemoteLogRecords.StateChanged(segment, state, 1, 0));

        Assert.Equal(isReadable ? [(5, 10)] : [], _catalog.Of(segment.Partition).Readable().Select(found => (found.StartOffset, found.NextOffset)));
    }

    [Theory]
    [InlineData("../other")]
    [InlineData("a\\b")]
    [InlineData("")]
    public void A_record_whose_topic_name_could_leave_its_prefix_is_rejected(string topic)
    {
        Assert.Throws<MalformedMessageException>(() => _catalog.Apply(RemoteLogRecords.CopyStarted(Segment(topic), 1, 0)));
        Assert.Empty(_catalog.Partitions);
    }

    [Fact]
    public void Other_content_can_be_skipped_but_a_later_record_version_cannot()
    {
        Assert.Throws<MalformedMessageException>(() => _catalog.Apply("hello"u8.ToArray()));
        Assert.Throws<MalformedMessageException>(() => _catalog.Apply(default));
        Assert.Throws<UnsupportedVersionException>(() => _catalog.Apply(new byte[] { 1, 0, 1 }));
    }

    private static RemoteSegment Segment(string topic) =>
        new()
        {
            Partition = new(new(1, 2), topic, 0),
            Id = new(3, 4),
            StartOffset = 5,
            NextOffset = 10,
            MaxTimestamp = 0,
            Size = 100,
            Epochs = [new(0, 5)],
        };
}
