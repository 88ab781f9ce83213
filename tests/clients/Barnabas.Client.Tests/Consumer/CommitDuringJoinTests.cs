using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Tests.Consumer;

/// <summary>Rejected commits of a cooperative member of a classic group.</summary>
public sealed class CommitDuringJoinTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Theory]
    [InlineData(ErrorCode.IllegalGeneration, true, false)]
    [InlineData(ErrorCode.RebalanceInProgress, true, false)]
    [InlineData(ErrorCode.UnknownMemberId, true, true)]
    [InlineData(ErrorCode.IllegalGeneration, false, true)]
    public async Task A_rejected_commit_marks_partitions_as_lost_unless_a_concurrent_join_caused_the_error(ErrorCode code, bool isJoining, bool isLost)
    {
        await using var mock = await MockBroker.StartAsync();
        var generation = 0;
        using var acceptsJoins = new ManualResetEventSlim(true);
        mock.WithTopic("t", 1).WithTopic("other", 1);
        mock.On<JoinGroupRequest>(
            (request, _) =>
                !acceptsJoins.IsSet
                    ? new JoinGroupResponse { ErrorCode = ErrorCode.CoordinatorLoadInProgress }
                    : new JoinGroupResponse
                    {
                        GenerationId = Interlocked.Increment(ref generation),
                        MemberId = "m",
                        Leader = "m",
                        ProtocolName = request.Protocols[0].Name,
                        Members = [new() { MemberId = "m", Metadata = request.Protocols[0].Metadata.ToArray() }],
                    }
        );
        mock.On<SyncGroupRequest>((request, _) => new SyncGroupResponse { Assignment = request.Assignments[0].Assignment.ToArray() });
        mock.On<HeartbeatRequest>((_, _) => new HeartbeatResponse());
        mock.On<LeaveGroupRequest>((_, _) => new LeaveGroupResponse());
        mock.On<OffsetCommitRequest>((_, _) => new OffsetCommitResponse { Topics = [new() { Name = "t", Partitions = [new() { ErrorCode = code }] }] });
        var options = new ConsumerOptions
        {
            BootstrapServers = [mock.BootstrapServer],
            GroupId = "g",
            GroupProtocol = GroupProtocol.Classic,
            AssignmentStrategies = ["cooperative-sticky"],
            EnableAutoCommit = false,
        };
        await using var consumer = new Consumer<object?, string?>(options, Deserializers.Ignore, Deserializers.Utf8, mock.Environment);
        var listener = new PausingListener(consumer);
        var deadline = TestTimeout.Token;
        async Task PollUntilAsync(Func<bool> condition)
        {
            while (!condition())
                await consumer.PollAsync(TimeSpan.FromMilliseconds(10), deadline);
        }

        consumer.Subscribe(["t"], listener);
        await PollUntilAsync(() => listener.Assignments > 0 && !consumer.IsJoining);
        var before = listener.Assignments;
        if (isJoining)
        {
            acceptsJoins.Reset();
            consumer.Subscribe(["t", "other"], listener);
            await consumer.PollAsync(TimeSpan.Zero, deadline);
        }

        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [Partition] = new(1) };
        Assert.Equal(code, (await Assert.ThrowsAnyAsync<KafkaException>(() => consumer.CommitAsync(offsets, cancellationToken: deadline))).ErrorCode);
        acceptsJoins.Set();
        await PollUntilAsync(() => listener.Assignments > before && !consumer.IsJoining);
        Assert.Equal(isLost, listener.WasLost);
        Assert.Contains(Partition, consumer.Assignment);
    }

    // The mock serves neither offsets nor records.
    private sealed class PausingListener(Consumer<object?, string?> consumer) : IRebalanceListener
    {
        public int Assignments { get; private set; }

        public bool WasLost { get; private set; }

        public ValueTask OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
        {
            Assignments++;
            foreach (var partition in partitions)
                consumer.Seek(partition, 0);
            consumer.Pause(partitions);
            return default;
        }

        public ValueTask OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) => default;

        public ValueTask OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
        {
            WasLost = true;
            return default;
        }
    }
}
