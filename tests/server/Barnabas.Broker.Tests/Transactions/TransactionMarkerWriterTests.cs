using Barnabas.Broker.Cache;
using Barnabas.Broker.Tests.Support;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Transactions;

public sealed class TransactionMarkerWriterTests
{
    [Fact]
    public async Task A_marker_for_a_partition_without_a_leader_is_retried_with_backoff_and_few_warnings()
    {
        var (metadata, loggers, topicId) = (new MetadataCache(), new RecordingLogger(), new Uuid(1, 2));
        var delta = new MetadataDelta(MetadataImage.Empty);
        delta.Replay(new TopicRecord { Name = "t", TopicId = topicId }, 0);
        delta.Replay(
            new PartitionRecord
            {
                TopicId = topicId,
                PartitionId = 0,
                Replicas = [2],
                Isr = [2],
                Leader = PartitionRegistration.NoLeader,
            },
            1
        );
        metadata.Publish(delta.Apply(new MetadataProvenance(1, 1, 1)));
        // The topic is deleted after one minute, which ends the retries.
        var time = new SkippingTimeProvider(TimeSpan.FromMinutes(1), () => metadata.Publish(MetadataImage.Empty));
        var writer = new TransactionMarkerWriter(1, metadata, null!, null!, time, loggers);

        Assert.True(await writer.WriteAsync(new PreparedTransaction("x", 1, 0, 0, true, 2, [new("t", 0)]), TestContext.Current.CancellationToken));

        Assert.Equal([100, 200, 400, 800, 1_000], time.Delays.Select(delay => (int)delay.TotalMilliseconds).Distinct());
        Assert.Equal(6, loggers.Warnings.Count);
    }

    /// <summary>Completes each delay immediately and advances the clock by its length.</summary>
    private sealed class SkippingTimeProvider(TimeSpan limit, Action onLimit) : TimeProvider
    {
        public List<TimeSpan> Delays { get; } = [];

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Delays.Sum(delay => delay.Ticks);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Delays.Add(dueTime);
            if (GetTimestamp() >= limit.Ticks)
                onLimit();
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
