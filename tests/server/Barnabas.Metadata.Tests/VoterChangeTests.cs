using Barnabas.Metadata.Controller;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;

namespace Barnabas.Metadata.Tests;

/// <summary>The expected responses are those of Apache Kafka 4.3.1 with a single voter.</summary>
public sealed class VoterChangeTests
{
    private static readonly Uuid Directory = Uuid.Parse("Xeiq4DPPQti1UGyQXGcSJQ");
    private static readonly QuorumDescription Quorum = new(new(1, 3), 10, [new(new(1, Directory), 10, -1, -1)], [], VoterSet.Empty);

    private readonly ControllerHarness _harness = new();

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public void RemoveRaftVoter_rejects_the_last_voter_and_a_non_voter(int id)
    {
        var answer = VoterChanges.Remove(
            Quorum,
            1,
            _harness.Options,
            new RemoveRaftVoterRequest
            {
                ClusterId = null,
                VoterId = id,
                VoterDirectoryId = Directory,
            },
            FailOnAppend
        );
        Assert.Equal(ErrorCode.VoterNotFound, answer.ErrorCode);
        Assert.Equal(
            $"Cannot remove voter ReplicaKey(id={id}, directoryId=Xeiq4DPPQti1UGyQXGcSJQ) from the set of voters [ReplicaKey(id=1, "
                + $"directoryId=Xeiq4DPPQti1UGyQXGcSJQ)]",
            answer.ErrorMessage
        );
    }

    [Fact]
    public void AddRaftVoter_rejects_an_existing_voter_and_an_unknown_observer()
    {
        var duplicate = VoterChanges.Add(Quorum, 1, _harness.Options, Request(1), 0, FailOnAppend);
        Assert.Equal(ErrorCode.DuplicateVoter, duplicate.ErrorCode);
        Assert.Equal(
            "The voter id for ReplicaKey(id=1, directoryId=Xeiq4DPPQti1UGyQXGcSJQ) is already part of the set of voters [ReplicaKey(id=1, "
                + "directoryId=Xeiq4DPPQti1UGyQXGcSJQ)].",
            duplicate.ErrorMessage
        );
        Assert.Equal(ErrorCode.RequestTimedOut, VoterChanges.Add(Quorum, 1, _harness.Options, Request(7), 0, FailOnAppend).ErrorCode);
    }

    [Fact]
    public void AddRaftVoter_rejects_a_second_voter_if_controllers_authenticate_with_SCRAM()
    {
        var harness = new ControllerHarness(
            new()
            {
                ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                ["sasl.mechanism.controller.protocol"] = "SCRAM-SHA-512",
            }
        );
        var response = VoterChanges.Add(Quorum, 1, harness.Options, Request(7), 0, FailOnAppend);
        Assert.Equal(ErrorCode.InvalidRequest, response.ErrorCode);
        Assert.Contains("SCRAM-SHA-512", response.ErrorMessage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AddRaftVoter_waits_for_the_commit_only_if_the_request_asks_for_it(bool ackWhenCommitted)
    {
        var harness = new ControllerHarness(commitsAtOnce: false);
        var request = Request(7);
        request.AckWhenCommitted = ackWhenCommitted;
        // An uncommitted record precedes the request.
        _ = harness.Controller.AskAsync(
            ControllerHarness.Context,
            new CreateAclsRequest
            {
                Creations =
                [
                    new()
                    {
                        ResourceType = 2,
                        ResourceName = "t",
                        ResourcePatternType = 3,
                        Principal = "User:a",
                        Host = "*",
                        Operation = 3,
                        PermissionType = 3,
                    },
                ],
            },
            TestContext.Current.CancellationToken
        );
        var response = harness.Controller.AskAsync(ControllerHarness.Context, request, CancellationToken.None);
        harness.Advance(TimeSpan.Zero);
        Assert.Equal(!ackWhenCommitted, response.IsCompleted);
    }

    [Fact]
    public void Voter_changes_are_rejected_in_a_static_quorum()
    {
        var added = VoterChanges.Add(Quorum, 0, _harness.Options, Request(7), 0, FailOnAppend);
        Assert.Equal(
            (ErrorCode.UnsupportedVersion, "Cluster doesn't support adding voter because the kraft.version feature is 0"),
            (added.ErrorCode, added.ErrorMessage)
        );
        var removed = VoterChanges.Remove(Quorum, 0, _harness.Options, new RemoveRaftVoterRequest { ClusterId = null, VoterId = 1 }, FailOnAppend);
        Assert.Equal(
            (ErrorCode.UnsupportedVersion, "Cluster doesn't support removing voter because the kraft.version feature is 0"),
            (removed.ErrorCode, removed.ErrorMessage)
        );
    }

    [Fact]
    public void AddRaftVoter_rejects_a_wrong_cluster_id_an_invalid_voter_and_a_missing_listener()
    {
        var other = Request(7);
        other.ClusterId = "other";
        Assert.Equal(ErrorCode.InconsistentClusterId, VoterChanges.Add(Quorum, 1, _harness.Options, other, 0, FailOnAppend).ErrorCode);
        Assert.Equal(
            "Add voter request didn't include a valid voter",
            VoterChanges.Add(Quorum, 1, _harness.Options, Request(-1), 0, FailOnAppend).ErrorMessage
        );
        var elsewhere = Request(7);
        elsewhere.Listeners[0].Name = "OTHER";
        var answer = VoterChanges.Add(Quorum, 1, _harness.Options, elsewhere, 0, FailOnAppend);
        Assert.Equal(ErrorCode.InvalidRequest, answer.ErrorCode);
        Assert.Contains("for the default listener ListenerName(", answer.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(
            ErrorCode.NotLeaderOrFollower,
            VoterChanges.Add(Quorum with { Leader = new(2, 3) }, 1, _harness.Options, Request(7), 0, FailOnAppend).ErrorCode
        );
    }

    [Fact]
    public void A_caught_up_observer_can_be_added_and_any_voter_but_the_last_can_be_removed()
    {
        VoterSet? written = null;
        var observer = new ReplicaKey(7, Directory);
        var following = Quorum with { Observers = [new(observer, 10, 5_000, 5_000)], VoterNodes = VoterSet.Of(new Voter(new(1, Directory), [], 0, 1)) };
        Assert.Equal(ErrorCode.RequestTimedOut, VoterChanges.Add(following, 1, _harness.Options, Request(7), 4_000_000, FailOnAppend).ErrorCode);
        // One change at a time.
        Assert.Equal(
            ErrorCode.RequestTimedOut,
            VoterChanges.Add(following with { HighWatermark = -1 }, 1, _harness.Options, Request(7), 6_000, FailOnAppend).ErrorCode
        );
        Assert.Equal(ErrorCode.None, VoterChanges.Add(following, 1, _harness.Options, Request(7), 6_000, voters => written = voters).ErrorCode);
        Assert.Equal([1, 7], written!.Voters.Keys);

        var two = following with { Voters = [new(new(1, Directory), 10, -1, -1), new(observer, 10, -1, -1)], VoterNodes = written };
        Assert.Equal(
            ErrorCode.None,
            VoterChanges
                .Remove(
                    two,
                    1,
                    _harness.Options,
                    new RemoveRaftVoterRequest
                    {
                        ClusterId = null,
                        VoterId = 1,
                        VoterDirectoryId = Directory,
                    },
                    voters => written = voters
                )
                .ErrorCode
        );
        Assert.Equal([7], written.Voters.Keys);
    }

    private static void FailOnAppend(VoterSet voters) => Assert.Fail("The voter set must not change.");

    private AddRaftVoterRequest Request(int id) =>
        new()
        {
            ClusterId = null,
            VoterId = id,
            VoterDirectoryId = Directory,
            Listeners =
            [
                new()
                {
                    Name = _harness.Options.Config.ControllerListenerNames[0],
                    Host = "localhost",
                    Port = 9093,
                },
            ],
        };
}
