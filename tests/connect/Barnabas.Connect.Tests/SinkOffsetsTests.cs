using Barnabas.Client.Admin;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tests;

/// <summary>The offset bookkeeping of a sink task.</summary>
public sealed class SinkOffsetsTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    private readonly SinkOffsets _offsets = new();

    public SinkOffsetsTests()
    {
        _offsets.Open([Partition]);
        _offsets.Consumed(Partition, 10, leaderEpoch: 3);
        _offsets.Consumed(Partition, 20, leaderEpoch: 5);
        Accept(30);
    }

    [Theory]
    [InlineData(11, 3)]
    [InlineData(20, 3)]
    [InlineData(21, 5)]
    [InlineData(30, 5)]
    [InlineData(5, -1)]
    public void Committed_offset_has_the_leader_epoch_of_the_previous_record(long offset, int epoch)
    {
        Assert.Null(_offsets.MarkDurable(Partition, offset));
        Assert.Equal(new OffsetAndMetadata(offset, epoch), Uncommitted()[Partition]);
    }

    [Fact]
    public void Seek_clears_leader_epochs_and_prevents_commits_beyond_the_new_position()
    {
        _offsets.Seek(Partition, 15);
        Assert.NotNull(_offsets.MarkDurable(Partition, 30));
        Assert.Empty(Uncommitted());
        Assert.Null(_offsets.MarkDurable(Partition, 15));
        Assert.Equal(new OffsetAndMetadata(15), Uncommitted()[Partition]);
    }

    [Fact]
    public void An_offset_that_advances_during_a_commit_is_included_in_the_next_commit()
    {
        _offsets.MarkDurable(Partition, 25);
        var inFlight = Uncommitted();
        _offsets.MarkDurable(Partition, 30);
        _offsets.MarkCommitted(inFlight);
        Assert.Equal(30, Uncommitted()[Partition].Offset);
        _offsets.MarkCommitted(Uncommitted());
        Assert.Empty(Uncommitted());
    }

    [Fact]
    public void Rewind_returns_the_earlier_offset_after_the_consumer_position_was_reset_backwards()
    {
        _offsets.MarkDurable(Partition, 30);
        _offsets.Consumed(Partition, 0, leaderEpoch: 0);
        Accept(40);
        Assert.Equal(new OffsetAndMetadata(0, 0), _offsets.Rewind()[Partition]);
        Assert.Equal(0, _offsets.Accepted([Partition])[Partition]);
    }

    private void Accept(long offset) => _offsets.Accept(new Dictionary<TopicPartition, long> { [Partition] = offset });

    private Dictionary<TopicPartition, OffsetAndMetadata> Uncommitted() => _offsets.Uncommitted(_ => true);
}
