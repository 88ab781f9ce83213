using System.Collections.Concurrent;
using Barnabas.Client.Admin;
using Barnabas.Client.Groups;
using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Tests.Consumer;

public sealed class HeartbeatDuringJoinTests
{
    [Fact]
    public async Task A_heartbeat_that_overlaps_a_join_does_not_lose_the_assignment()
    {
        await using var mock = await MockBroker.StartAsync();
        await using var cluster = new ClusterClient(
            new AdminClientOptions { BootstrapServers = [mock.BootstrapServer] },
            new ClusterMetadataOptions { AllowAutoTopicCreation = false },
            mock.Environment
        );
        var timeout = TimeSpan.FromMinutes(1);
        var options = new ClassicGroupOptions
        {
            GroupId = "g",
            SessionTimeout = timeout,
            RebalanceTimeout = timeout,
            HeartbeatInterval = TimeSpan.FromMilliseconds(10),
        };
        var group = new Follower();
        var member = new ClassicGroupMember(cluster, options, group, NullLogger.Instance);
        var (generation, deadline) = (0, TestTimeout.Token);
        var nextHeartbeat = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task? rejoin = null;
        mock.On<JoinGroupRequest>(
            (_, _) =>
                new JoinGroupResponse
                {
                    GenerationId = ++generation,
                    MemberId = "m",
                    Leader = "other",
                    ProtocolName = "p",
                }
        );
        mock.On<SyncGroupRequest>((_, _) => new SyncGroupResponse());
        mock.On<HeartbeatRequest>(
            (_, _) =>
            {
                if (rejoin is not null)
                {
                    nextHeartbeat.TrySetResult();
                    return new HeartbeatResponse();
                }

                rejoin = member.JoinAsync("test", endsWhenLost: true, deadline);
                return new HeartbeatResponse { ErrorCode = ErrorCode.IllegalGeneration };
            }
        );

        await member.JoinAsync("test", endsWhenLost: true, deadline);
        using var stopping = new CancellationTokenSource();
        member.StartHeartbeats(stopping.Token);
        await nextHeartbeat.Task.WaitAsync(deadline);
        await rejoin!;
        await stopping.CancelAsync();
        await member.HeartbeatsEndedAsync();
        Assert.Empty(group.Problems);
        Assert.Equal(2, member.Current.Id);
    }

    private sealed class Follower : IClassicGroup
    {
        public ConcurrentQueue<string> Problems { get; } = new();

        public string ProtocolType => "test";

        public IReadOnlyList<KeyValuePair<string, byte[]>> Protocols(Generation current) => [new("p", [])];

        public ValueTask<IReadOnlyDictionary<string, byte[]>> AssignAsync(JoinGroupResponse joined, CancellationToken cancellationToken) =>
            throw new InvalidOperationException("The member is not the leader.");

        public void OnFollowing() { }

        public bool IsOverdue() => false;

        public void OnRejoinNeeded(string reason, bool wasLost) => Problems.Enqueue(reason);

        public void OnFailed(Exception error) => Problems.Enqueue(error.Message);
    }
}
