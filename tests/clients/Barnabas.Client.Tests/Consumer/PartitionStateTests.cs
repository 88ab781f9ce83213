using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Client.Tests.Consumer;

/// <summary>Position validation before fetching from a new leader (KIP-320).</summary>
public sealed class PartitionStateTests
{
    private readonly PartitionState _state = new(new TopicPartition("t", 0));

    [Fact]
    public void A_position_without_an_epoch_is_fetched_from_any_leader()
    {
        _state.SeekTo(7, leaderEpoch: -1);
        Assert.True(_state.MayFetchFrom(1));
        Assert.True(_state.MayFetchFrom(2));
    }

    [Fact]
    public void Position_with_an_epoch_is_validated_after_a_leader_change()
    {
        _state.SeekTo(7, leaderEpoch: 1);
        Assert.True(_state.MayFetchFrom(1));
        Assert.False(_state.MayFetchFrom(2));
        Assert.Equal(PositionPhase.NeedsValidation, _state.Phase);
    }

    [Fact]
    public void Seek_with_an_old_epoch_is_validated_before_the_first_fetch()
    {
        _state.SeekTo(7, leaderEpoch: 1);
        Assert.False(_state.MayFetchFrom(2));
        Assert.Equal(PositionPhase.NeedsValidation, _state.Phase);
    }

    [Fact]
    public void Buffered_records_are_consumed_before_validation_after_a_leader_change()
    {
        _state.SeekTo(0, leaderEpoch: -1);
        Assert.True(_state.MayFetchFrom(1));
        _state.AdvanceFetch(3);
        Assert.False(_state.MayFetchFrom(2));
        Assert.Equal((PositionPhase.Known, 3L), (_state.Phase, _state.FetchOffset));

        _state.Advance(3, leaderEpoch: 1);
        Assert.False(_state.MayFetchFrom(2));
        Assert.Equal(PositionPhase.NeedsValidation, _state.Phase);
        _state.CompleteValidation(leaderEpoch: 2);
        Assert.True(_state.MayFetchFrom(2));
    }

    [Fact]
    public void Buffered_records_without_an_epoch_are_consumed_before_fetching_from_the_new_leader()
    {
        _state.SeekTo(0, leaderEpoch: -1);
        Assert.True(_state.MayFetchFrom(1));
        _state.AdvanceFetch(3);
        Assert.False(_state.MayFetchFrom(2));
        _state.Advance(3, leaderEpoch: -1);
        Assert.True(_state.MayFetchFrom(2));
    }
}
