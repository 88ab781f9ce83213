using Barnabas.Protocol;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class ProducerStateTests : IDisposable
{
    private readonly StorageFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Duplicates_of_the_last_five_batches_return_their_original_offsets()
    {
        using var log = _fixture.Open();
        for (var i = 0; i < 7; i++)
            Append(log, sequence: i * 2, values: 2);
        for (var i = 2; i < 7; i++)
        {
            var info = Append(log, sequence: i * 2, values: 2);
            Assert.True(info.IsDuplicate);
            Assert.Equal((i * 2L, i * 2L + 1), (info.FirstOffset, info.LastOffset));
        }

        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, AssertRejected(log, sequence: 2, values: 2));
        Assert.Equal(14, log.LogEndOffset);
    }

    [Fact]
    public void Duplicates_of_in_flight_batches_are_detected_after_a_clean_restart()
    {
        using (var log = _fixture.Open())
        {
            for (var i = 0; i < 5; i++)
                Append(log, sequence: i);
            log.Close();
        }

        using var restarted = _fixture.Open(null, new LogOpenOptions(HadCleanShutdown: true));
        Assert.Equal(
            [0L, 1L, 2L, 3L, 4L],
            Enumerable.Range(0, 5).Select(i => Append(restarted, sequence: i)).Select(info => info.IsDuplicate ? info.FirstOffset : -1)
        );
        Append(restarted, sequence: 5);
        Assert.Equal(6, restarted.LogEndOffset);
    }

    [Fact]
    public void A_sequence_gap_is_rejected()
    {
        using var log = _fixture.Open();
        Append(log, 0);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, AssertRejected(log, 2));
        Append(log, 1);
    }

    [Fact]
    public void A_stale_epoch_is_rejected_and_a_new_epoch_must_start_at_sequence_zero()
    {
        using var log = _fixture.Open();
        Append(log, 0, epoch: 3);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, AssertRejected(log, 1, epoch: 2));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, AssertRejected(log, 1, epoch: 4));
        Append(log, 0, epoch: 4);
    }

    [Fact]
    public void Sequences_wrap_around_at_the_largest_int()
    {
        using var log = _fixture.Open();
        Append(log, int.MaxValue - 1, values: 2);
        Append(log, 0);
        Assert.True(Append(log, int.MaxValue - 1, values: 2).IsDuplicate);
    }

    [Fact]
    public void Idle_producers_expire()
    {
        using var log = _fixture.Open();
        Append(log, 0);
        _fixture.Time.Advance(TimeSpan.FromDays(2));
        log.RemoveExpiredProducers();
        Assert.Empty(log.ActiveProducers());
        Append(log, 17);
    }

    [Fact]
    public void Producer_state_survives_clean_and_unclean_restarts()
    {
        var log = _fixture.Open();
        for (var i = 0; i < 60; i++)
            Append(log, i);
        Assert.True(log.SegmentCount > 1);
        log.Close();
        using var clean = _fixture.Open(null, new LogOpenOptions(HadCleanShutdown: true));
        Assert.True(Append(clean, 59).IsDuplicate);
        Append(clean, 60);
        clean.Dispose();
        using var unclean = _fixture.Open();
        Assert.Equal(60, Assert.Single(unclean.ActiveProducers()).LastSequence);
        Append(unclean, 61);
    }

    private LogAppendInfo Append(UnifiedLog log, int sequence, short epoch = 0, int values = 1) => log.AppendAsLeader(Batch(sequence, epoch, values), 0);

    private ErrorCode AssertRejected(UnifiedLog log, int sequence, short epoch = 0, int values = 1) =>
        Assert.ThrowsAny<KafkaException>(() => Append(log, sequence, epoch, values)).ErrorCode;

    private Memory<byte> Batch(int sequence, short epoch, int values) =>
        Batches.Idempotent(5, epoch, sequence, false, _fixture.Time.NowMs, Enumerable.Range(0, values).Select(static i => $"v{i}").ToArray());
}
