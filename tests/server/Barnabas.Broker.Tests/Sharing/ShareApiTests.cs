using Barnabas.Broker.Tests.Quotas;
using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>Wire-level tests of the share group APIs.</summary>
public sealed class ShareApiTests
{
    private const string Member = "member-1";

    [Fact]
    public async Task Only_unacknowledged_records_are_delivered_after_a_restart()
    {
        await using var broker = await Brokers.StartAsync();
        Uuid topicId;
        await using (var client = await TopicClient.CreateAsync(broker))
        {
            topicId = await SubscribeAsync(client);
            await FetchAsync(client, topicId, 0);
            await client.ProduceAsync(Records.Batch("a", "b", "c", "d"));
            Assert.Equal(4, Records.Values((await FetchAsync(client, topicId, 1)).Responses[0].Partitions[0].Records).Count);
            Assert.Equal(ErrorCode.None, (await AcknowledgeAsync(client, topicId, 2, 0, 1)).Responses[0].Partitions[0].ErrorCode);
        }

        await broker.RestartAsync();
        await using var again = await TopicClient.ConnectAsync(broker);
        Assert.Equal(topicId, await SubscribeAsync(again));
        var fetched = await FetchAsync(again, topicId, 0, maxWaitMs: 10_000);
        var acquired = Assert.Single(fetched.Responses[0].Partitions[0].AcquiredRecords);
        Assert.Equal((2L, 3L), (acquired.FirstOffset, acquired.LastOffset));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(int.MaxValue)]
    public async Task One_fetch_reads_past_a_long_aborted_transaction_without_waiting(int maxWaitMs)
    {
        const int Batches = 50;
        var values = Enumerable.Repeat("aborted", 100).ToArray();
        await using var broker = await Brokers.StartAsync(("transaction.partition.verification.enable", "false"));
        await using var client = await TopicClient.CreateAsync(broker);
        await SetIsolationAsync(client, "read_committed");
        var topicId = await SubscribeAsync(client);
        await FetchAsync(client, topicId, 0);
        for (var i = 0; i < Batches; i++)
            Assert.Equal(ErrorCode.None, (await client.ProduceAsync(Records.Transactional(1, 0, i * values.Length, values))).ErrorCode);
        var committed = await client.ProduceAsync(Records.Batch("committed"));
        var abort = new WriteTxnMarkersRequest { Markers = [new() { ProducerId = 1, Topics = [new() { Name = client.Topic, PartitionIndexes = [0] }] }] };
        Assert.Equal(ErrorCode.None, (await client.Raw.CallAsync(abort, 1)).Markers[0].Topics[0].Partitions[0].ErrorCode);

        var fetched = await FetchAsync(client, topicId, 1, maxWaitMs: maxWaitMs);

        Assert.Equal(committed.BaseOffset, fetched.Responses[0].Partitions[0].AcquiredRecords[0].FirstOffset);
    }

    [Fact]
    public async Task A_waiting_fetch_acquires_nothing_from_the_state_of_an_earlier_leader_epoch()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        await using var producer = await TopicClient.ConnectAsync(broker);
        var topicId = await SubscribeAsync(client);
        await FetchAsync(client, topicId, 0);
        var waiting = FetchAsync(client, topicId, 1, maxWaitMs: 20_000);
        // An idle fetch of another member takes long enough for the first one to begin its wait.
        await FetchAsync(producer, topicId, 0, "other", maxWaitMs: 1000);

        broker.Node.Replicas.FindLeader(client.Topic, 0, -1, out var partition);
        var old = partition!.Registration;
        partition.Update(
            new()
            {
                Replicas = old.Replicas,
                Directories = old.Directories,
                Isr = old.Isr,
                Leader = old.Leader,
                LeaderEpoch = old.LeaderEpoch + 2,
                PartitionEpoch = old.PartitionEpoch + 2,
            }
        );
        await producer.ProduceAsync(Records.Batch("a"));

        var result = (await waiting).Responses[0].Partitions[0];
        Assert.Equal((ErrorCode.NotLeaderOrFollower, 0), (result.ErrorCode, result.AcquiredRecords.Count));
    }

    [Fact]
    public async Task Closing_a_connection_releases_the_records_of_its_latest_session()
    {
        await using var broker = await Brokers.StartAsync();
        await using var other = await TopicClient.CreateAsync(broker);
        var topicId = await SubscribeAsync(other);
        await using (var client = await TopicClient.ConnectAsync(broker))
        {
            await FetchAsync(client, topicId, 0, "earlier");
            await FetchAsync(client, topicId, -1, "earlier");
            await client.ProduceAsync(Records.Batch("a"));
            Assert.Single((await FetchAsync(client, topicId, 0, "later", maxWaitMs: 10_000)).Responses[0].Partitions[0].AcquiredRecords);
            await FetchAsync(other, topicId, 0);
        }

        var fetched = await FetchAsync(other, topicId, 1, maxWaitMs: 10_000);

        Assert.Equal(2, Assert.Single(fetched.Responses[0].Partitions[0].AcquiredRecords).DeliveryCount);
    }

    [Fact]
    public async Task Fetched_records_count_towards_the_consumer_quota_and_the_outgoing_bytes()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        var topicId = await SubscribeAsync(client);
        await FetchAsync(client, topicId, 0);
        var batch = Records.Batch(new string('x', 3_000));
        await client.ProduceAsync(batch);
        await QuotaTests.SetAsync(client.Raw, ("user", "ANONYMOUS"), "consumer_byte_rate", 250);

        var response = await FetchAsync(client, topicId, 1, maxWaitMs: 10_000);

        Assert.Single(response.Responses[0].Partitions[0].AcquiredRecords);
        Assert.InRange(response.ThrottleTimeMs, 1_000, 4_000);
        Assert.Equal(
            batch.Length,
            broker
                .ReadMetrics()
                .Single(sample => sample.Name == "kafka_server_brokertopicmetrics_bytesout_total" && sample.Labels.Contains(("topic", client.Topic)))
                .Value
        );
    }

    [Fact]
    public async Task Records_released_by_a_lost_connection_go_to_another_member()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        var topicId = await SubscribeAsync(client);
        await FetchAsync(client, topicId, 0);
        await client.ProduceAsync(Records.Batch("a", "b"));
        await using (var lost = await TopicClient.ConnectAsync(broker))
        {
            var got = await FetchAsync(lost, topicId, 0, "lost");
            Assert.Equal(["0:a", "1:b"], Records.Values(got.Responses[0].Partitions[0].Records));
        }

        var again = await FetchAsync(client, topicId, 1, maxWaitMs: 10_000);
        var acquired = Assert.Single(again.Responses[0].Partitions[0].AcquiredRecords);
        Assert.Equal((0L, 1L, (short)2), (acquired.FirstOffset, acquired.LastOffset, acquired.DeliveryCount));
        var offsets = await client.Raw.CallAsync(new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = "g", Topics = null }] }, 1);
        Assert.Equal((0L, 2L), (offsets.Groups[0].Topics[0].Partitions[0].StartOffset, offsets.Groups[0].Topics[0].Partitions[0].Lag));
    }

    [Fact]
    public async Task Share_session_epochs_and_the_session_limit_are_enforced()
    {
        await using var broker = await Brokers.StartAsync(("group.share.max.share.sessions", "1"));
        await using var client = await TopicClient.CreateAsync(broker);
        var topicId = await SubscribeAsync(client);
        Assert.Equal(ErrorCode.ShareSessionNotFound, (await FetchAsync(client, topicId, 1)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await FetchAsync(client, topicId, 0)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidShareSessionEpoch, (await FetchAsync(client, topicId, 7)).ErrorCode);
        Assert.Equal(ErrorCode.ShareSessionLimitReached, (await FetchAsync(client, topicId, 0, "another")).ErrorCode);
        Assert.Equal(ErrorCode.InvalidShareSessionEpoch, (await AcknowledgeAsync(client, topicId, 0, 0, 0)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await FetchAsync(client, topicId, -1)).ErrorCode);
        Assert.Equal(ErrorCode.ShareSessionNotFound, (await AcknowledgeAsync(client, topicId, -1, 0, 0)).ErrorCode);
        Assert.Equal(ErrorCode.None, (await FetchAsync(client, topicId, 0, "another")).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, (await FetchAsync(client, topicId, 0, new string('m', 37))).ErrorCode);
    }

    [Fact]
    public async Task Invalid_acknowledgements_are_rejected_individually()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        var topicId = await SubscribeAsync(client);
        await FetchAsync(client, topicId, 0);
        await client.ProduceAsync(Records.Batch("a", "b"));
        await FetchAsync(client, topicId, 1);
        foreach (
            var (first, last, types) in new (long, long, List<sbyte>)[] { (1, 0, [1]), (0, 1, []), (0, 1, [1, 1, 1]), (0, 1, [9]), (0, 1, [-1]), (0, 1, [4]) }
        )
        {
            var response = await AcknowledgeAsync(client, topicId, NextEpoch(), first, last, types);
            Assert.Equal(ErrorCode.InvalidRequest, response.Responses[0].Partitions[0].ErrorCode);
        }

        Assert.Equal(ErrorCode.UnknownTopicId, (await AcknowledgeAsync(client, Uuid.One, NextEpoch(), 0, 1)).Responses[0].Partitions[0].ErrorCode);
        Assert.Equal(ErrorCode.None, (await AcknowledgeAsync(client, topicId, NextEpoch(), 0, 1)).Responses[0].Partitions[0].ErrorCode);
        // Acknowledging completed records again succeeds.
        Assert.Equal(ErrorCode.None, (await AcknowledgeAsync(client, topicId, NextEpoch(), 0, 1)).Responses[0].Partitions[0].ErrorCode);
    }

    [Theory]
    [InlineData("read_uncommitted", true)]
    [InlineData("read_committed", true)]
    [InlineData("read_committed", false)]
    public async Task Unacknowledged_markers_leave_no_lag(string isolation, bool commits)
    {
        await using var broker = await Brokers.StartAsync(("transaction.partition.verification.enable", "false"));
        await using var client = await TopicClient.CreateAsync(broker);
        await SetIsolationAsync(client, isolation);
        var topicId = await SubscribeAsync(client);
        await FetchAsync(client, topicId, 0);
        await client.ProduceAsync(Records.Transactional(1, 0, 0, "a", "b"));
        await EndTransactionAsync(1);
        Assert.Equal(2, (await FetchAsync(client, topicId, 1, maxWaitMs: 20_000)).Responses[0].Partitions[0].AcquiredRecords[^1].LastOffset);
        if (commits)
            Assert.Equal(ErrorCode.None, (await AcknowledgeAsync(client, topicId, NextEpoch(), 0, 1)).Responses[0].Partitions[0].ErrorCode);
        await Wait.UntilAsync("the first transaction leaves no lag", HasNoLagAsync);

        await EndTransactionAsync(2);
        Assert.Equal(3, (await FetchAsync(client, topicId, NextEpoch(), maxWaitMs: 20_000)).Responses[0].Partitions[0].AcquiredRecords[0].FirstOffset);
        await Wait.UntilAsync("a fetch of only a marker leaves no lag", HasNoLagAsync);
        Assert.Equal(ErrorCode.None, (await AcknowledgeAsync(client, topicId, NextEpoch(), 2, 3, [0])).Responses[0].Partitions[0].ErrorCode);

        async Task EndTransactionAsync(long producerId)
        {
            var end = new WriteTxnMarkersRequest
            {
                Markers =
                [
                    new()
                    {
                        ProducerId = producerId,
                        TransactionResult = commits,
                        Topics = [new() { Name = client.Topic, PartitionIndexes = [0] }],
                    },
                ],
            };
            Assert.Equal(ErrorCode.None, (await client.Raw.CallAsync(end, 1)).Markers[0].Topics[0].Partitions[0].ErrorCode);
        }

        async Task<bool> HasNoLagAsync()
        {
            var described = await client.Raw.CallAsync(new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = "g", Topics = null }] }, 1);
            return described.Groups[0].Topics[0].Partitions[0].Lag == 0;
        }
    }

    private int _epoch = 1;

    private int NextEpoch() => ++_epoch;

    private static async Task SetIsolationAsync(TopicClient client, string level)
    {
        var isolation = new IncrementalAlterConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = 32,
                    ResourceName = "g",
                    Configs = [new() { Name = "share.isolation.level", Value = level }],
                },
            ],
        };
        Assert.Equal(ErrorCode.None, (await client.Raw.CallAsync(isolation, 1)).Responses[0].ErrorCode);
    }

    /// <summary>Joins the group g and waits until its partition is assigned.</summary>
    private static async Task<Uuid> SubscribeAsync(TopicClient client)
    {
        var began = System.Diagnostics.Stopwatch.StartNew();
        while (began.Elapsed < TimeSpan.FromSeconds(30))
        {
            var found = await client.Raw.CallAsync(new FindCoordinatorRequest { CoordinatorKeys = ["g"] }, 4);
            Assert.Equal(ErrorCode.None, found.Coordinators[0].ErrorCode);
            var beat = await client.Raw.CallAsync(
                new ShareGroupHeartbeatRequest
                {
                    GroupId = "g",
                    MemberId = Member,
                    MemberEpoch = 0,
                    SubscribedTopicNames = [client.Topic],
                },
                1
            );
            if (beat.Assignment is { TopicPartitions.Count: 1 } assignment)
                return assignment.TopicPartitions[0].TopicId;
            Assert.True(beat.ErrorCode is ErrorCode.None or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator, beat.ErrorCode.ToString());
        }

        throw new InvalidOperationException("No partition was assigned.");
    }

    private static async Task<ShareFetchResponse> FetchAsync(TopicClient client, Uuid topicId, int epoch, string member = Member, int maxWaitMs = 200) =>
        await client.Raw.CallAsync(
            new ShareFetchRequest
            {
                GroupId = "g",
                MemberId = member,
                ShareSessionEpoch = epoch,
                MaxWaitMs = maxWaitMs,
                MinBytes = 1,
                MaxBytes = 1 << 20,
                MaxRecords = 500,
                BatchSize = 500,
                Topics = epoch == -1 ? [] : [new() { TopicId = topicId, Partitions = [new() { PartitionIndex = 0 }] }],
            },
            2
        );

    private static async Task<ShareAcknowledgeResponse> AcknowledgeAsync(
        TopicClient client,
        Uuid topicId,
        int epoch,
        long first,
        long last,
        List<sbyte>? types = null
    ) =>
        await client.Raw.CallAsync(
            new ShareAcknowledgeRequest
            {
                GroupId = "g",
                MemberId = Member,
                ShareSessionEpoch = epoch,
                Topics =
                [
                    new()
                    {
                        TopicId = topicId,
                        Partitions =
                        [
                            new()
                            {
                                PartitionIndex = 0,
                                AcknowledgementBatches =
                                [
                                    new()
                                    {
                                        FirstOffset = first,
                                        LastOffset = last,
                                        AcknowledgeTypes = types ?? [1],
                                    },
                                ],
                            },
                        ],
                    },
                ],
            },
            2
        );
}
