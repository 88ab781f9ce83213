using Barnabas.Metadata.Controller;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Metadata.Tests;

public sealed class QuorumControllerTests
{
    [Fact]
    public async Task Bootstrap_is_retried_if_leadership_was_lost_before_the_first_append()
    {
        var (raft, options) = (new LocalRaft(1) { IsDeposed = true }, new ControllerHarness().Options);
        await using var controller = new QuorumController(options, raft, new ManualTime(), new Random(1), NullLogger.Instance);
        raft.Register(controller);
        controller.Loop.RunPending();
        Assert.Empty(raft.Log);
        raft.LeadAgain();
        controller.Loop.RunPending();
        Assert.Equal(options.Bootstrap.MetadataVersion, controller.FinalizedFeatures.Features.MetadataVersion);
    }

    [Fact]
    public void A_stalled_controller_handles_queued_heartbeats_before_it_fences_brokers()
    {
        var harness = new ControllerHarness();
        harness.StartBrokers(1, 2);
        harness.Create(
            "t",
            assignments:
            [
                [1, 2],
            ]
        );
        harness.Time.Advance(TimeSpan.FromSeconds(20));
        harness.Heartbeat(1);
        harness.Advance(TimeSpan.FromSeconds(2));
        var partition = harness.Image.Topics.FindPartition("t", 0)!;
        Assert.Equal((1, 0), (partition.Leader, partition.LeaderEpoch));
        Assert.True(harness.Image.Cluster.Broker(2)!.Fenced);
    }

    [Fact]
    public void A_new_active_controller_elects_leaders_for_leaderless_partitions()
    {
        var harness = new ControllerHarness();
        harness.StartBrokers(1, 2);
        var topicId = harness
            .Create(
                "t",
                assignments:
                [
                    [1, 2],
                ]
            )
            .TopicId;
        var offline = new PartitionChangeRecord
        {
            TopicId = topicId,
            PartitionId = 0,
            Leader = -1,
            Isr = [2],
        };
        harness.Raft.ScheduleAppend(0, [MetadataRecordSerde.Serialize(new Image.VersionedRecord(offline, 2))]);
        harness.Raft.LeadAgain();
        harness.Controller.Loop.RunPending();
        harness.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(2, harness.Image.Topics.FindPartition("t", 0)!.Leader);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_failed_UpdateFeatures_request_of_an_old_version_has_a_top_level_error(short version)
    {
        var harness = new ControllerHarness();
        var request = new UpdateFeaturesRequest
        {
            FeatureUpdates =
            [
                new()
                {
                    Feature = "unknown",
                    MaxVersionLevel = 1,
                    UpgradeType = 1,
                },
            ],
        };
        var response = harness.Run(harness.Controller.AskAsync(new ControllerRequestContext(version, "User:test"), request));
        Assert.Equal(ErrorCode.InvalidUpdateVersion, response.ErrorCode);
    }

    [Fact]
    public void A_feature_is_not_updated_while_a_voter_has_not_registered()
    {
        var harness = new ControllerHarness(new() { ["controller.quorum.voters"] = "1@localhost:9093,2@localhost:9094" }, elr: 0);
        var request = new UpdateFeaturesRequest
        {
            FeatureUpdates =
            [
                new()
                {
                    Feature = "eligible.leader.replicas.version",
                    MaxVersionLevel = 1,
                    UpgradeType = 1,
                },
            ],
        };
        var response = harness.Run(harness.Controller.AskAsync(new ControllerRequestContext(2, "User:test"), request));
        Assert.EndsWith("controller 2 has not registered, and may not support this feature", response.ErrorMessage, StringComparison.Ordinal);
    }
}
