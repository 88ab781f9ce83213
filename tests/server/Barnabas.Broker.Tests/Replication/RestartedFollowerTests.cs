using Barnabas.Broker.Replication;
using Barnabas.Metadata.Image;

namespace Barnabas.Broker.Tests.Replication;

public sealed class RestartedFollowerTests
{
    [Fact]
    public void The_high_watermark_does_not_wait_for_a_follower_that_restarted_with_a_backlog()
    {
        var registration = new PartitionRegistration
        {
            Replicas = [1, 2],
            Directories = [DirectoryId.Unassigned, DirectoryId.Unassigned],
            Isr = [1, 2],
            Leader = 1,
            LeaderEpoch = 0,
            PartitionEpoch = 0,
        };
        var tracker = new FollowerTracker(registration, localId: 1, epochStartOffset: 0, nowMs: 0);
        tracker.UpdateFetchState(2, brokerEpoch: 5, offset: 10, logStartOffset: 0, leaderEndOffset: 10, nowMs: 1_000);
        tracker.Update(registration.With([1], partitionEpoch: 1));
        tracker.UpdateFetchState(2, brokerEpoch: 6, offset: 10, logStartOffset: 0, leaderEndOffset: 900, nowMs: 3_000);
        Assert.Equal(900, tracker.CommittedOffset(900, minInSyncReplicas: 1, maxLagMs: 30_000, nowMs: 3_000, static (_, _) => true));
    }
}
