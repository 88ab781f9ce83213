using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class LogOffsetsTests
{
    private readonly LogOffsets _offsets = new(StorageFixture.Partition, start: 10, remoteEnd: 20, end: 40);

    [Fact]
    public void A_change_that_violates_the_order_throws_and_has_no_effect()
    {
        Action[] changes =
        [
            () => _offsets.Append(39, 45),
            () => _offsets.Append(40, 40),
            () => _offsets.SetHighWatermark(19),
            () => _offsets.SetHighWatermark(41),
            () => _offsets.AdvanceStart(9),
            () => _offsets.AdvanceStart(41),
            () => _offsets.AdvanceRemoteEnd(41),
            () => _offsets.TruncateTo(41),
            () => _offsets.Reset(-1, 0, 5),
        ];
        foreach (var change in changes)
        {
            Assert.Throws<InvalidOperationException>(change);
            Assert.Equal((10, 20, 20, 40), Read());
        }
    }

    [Fact]
    public void The_high_watermark_moves_only_as_far_as_the_new_bounds_require()
    {
        _offsets.SetHighWatermark(30);
        _offsets.AdvanceStart(25);
        Assert.Equal((25, 25, 30, 40), Read());
        _offsets.AdvanceRemoteEnd(35);
        Assert.Equal((25, 35, 35, 40), Read());
        _offsets.TruncateTo(15);
        Assert.Equal((15, 15, 15, 15), Read());
        _offsets.Reset(50, 0, 60);
        Assert.Equal((50, 50, 50, 60), Read());
    }

    private (long, long, long, long) Read() => (_offsets.Start, _offsets.LocalStart, _offsets.HighWatermark, _offsets.End);
}
