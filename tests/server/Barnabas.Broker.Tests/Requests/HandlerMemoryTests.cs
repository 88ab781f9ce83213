using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Tests.Support.Requests;
using static Barnabas.Tests.Support.Requests.SampleResources;

namespace Barnabas.Broker.Tests.Requests;

public sealed class HandlerMemoryTests
{
    private const int MiB = 1024 * 1024;

    [Fact]
    public async Task Metadata_and_Fetch_return_a_repeated_element_once()
    {
        await using var node = await SmallHeapNode.StartAsync(96 * MiB);
        using var client = await node.ConnectWithSamplesAsync();

        var metadata = await client.CallAsync(new MetadataRequest { Topics = Repeat(new MetadataRequest.MetadataRequestTopic { Name = Topic }, 10_000) }, 12);
        var fetched = await client.CallAsync(Fetch([0, 1, 0, 0, 2, 1], maxWaitMs: 0), 11);

        Assert.Equal(Partitions, Assert.Single(metadata.Topics).Partitions.Count);
        Assert.Equal([0, 1, 2], fetched.Responses.Single().Partitions.Select(partition => partition.PartitionIndex));
    }

    [Fact]
    public async Task A_request_that_is_too_large_to_decode_gets_a_top_level_error_or_a_closed_connection()
    {
        await using var node = await SmallHeapNode.StartAsync(4 * MiB);
        using var client = await node.ConnectWithSamplesAsync();

        var response = await client.CallAsync(
            new DescribeUserScramCredentialsRequest { Users = Repeat(new DescribeUserScramCredentialsRequest.UserName(), 5000) },
            0
        );
        await client.SendAsync(WireClient.Encode(new DescribeGroupsRequest { Groups = Repeat("", 5000) }, 5));

        Assert.Equal(ErrorCode.InvalidRequest, response.ErrorCode);
        Assert.Contains("needs more than 1048576 bytes of memory", response.ErrorMessage, StringComparison.Ordinal);
        Assert.Null(await client.ReceiveFrameAsync());
        Assert.Contains(node.Log.Warnings, line => line.Contains("a DescribeGroups request was rejected. The request needs more", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_request_whose_results_are_too_large_gets_an_error_for_each_element()
    {
        await using var node = await SmallHeapNode.StartAsync(4 * MiB);
        using var client = await node.ConnectWithSamplesAsync();

        var configs = await client.CallAsync(DescribeBroker(500), 4);
        var offsets = await client.CallAsync(
            new OffsetFetchRequest { Groups = Repeat(new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = Group, Topics = null }, 1000) },
            8
        );

        Assert.Equal(Repeat(ErrorCode.InvalidRequest, 500), configs.Results.Select(result => result.ErrorCode));
        Assert.Equal(Repeat(ErrorCode.InvalidRequest, 1000), offsets.Groups.Select(group => group.ErrorCode));
        await Wait.UntilAsync(() => node.Memory.ReservedBytes == 0);
    }

    [Fact]
    public async Task Large_requests_that_do_not_fit_together_take_turns()
    {
        await using var node = await SmallHeapNode.StartAsync(16 * MiB);
        using var setup = await node.ConnectWithSamplesAsync();
        var allOffsets = new OffsetFetchRequest { Groups = Repeat(new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = Group, Topics = null }, 800) };

        await Task.WhenAll(
            Enumerable
                .Range(0, 6)
                .Select(async _ =>
                {
                    using var client = new WireClient(node.Port);
                    Assert.All((await client.CallAsync(allOffsets, 8)).Groups, group => Assert.Equal(Partitions, group.Topics.Single().Partitions.Count));
                    Assert.All((await client.CallAsync(DescribeBroker(100), 4)).Results, result => Assert.NotEmpty(result.Configs));
                })
        );

        await Wait.UntilAsync(() => node.Memory.ReservedBytes == 0);
    }

    [Fact]
    public async Task A_client_that_does_not_read_its_response_is_disconnected_when_another_request_needs_the_memory()
    {
        await using var node = await SmallHeapNode.StartAsync(96 * MiB);
        using WireClient client = await node.ConnectWithSamplesAsync(),
            stalled = new(node.Port);
        await client.SendAsync(WireClient.Encode(DescribeBroker(1), 4));
        var request = DescribeBroker(20 * MiB / (await client.ReceiveFrameAsync())!.Length);
        await stalled.SendAsync(WireClient.Encode(request, 4));
        await Wait.UntilAsync(() => node.Memory.ReservedBytes > node.Memory.Limits.SharedBytes);

        await client.SendAsync(WireClient.Encode(request, 4));

        Assert.InRange((await client.ReceiveFrameAsync())!.Length, 19 * MiB, 21 * MiB);
        Assert.Null(await stalled.ReceiveFrameAsync());
        Assert.Contains(node.Log.Warnings, line => line.Contains("while other requests wait for memory", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_waiting_fetch_responds_early_for_pipelined_produce_requests_which_stay_in_order()
    {
        await using var node = await SmallHeapNode.StartAsync(MiB);
        using WireClient producer = await node.ConnectWithSamplesAsync(),
            consumer = new(node.Port);
        await consumer.SendAsync(WireClient.Encode(Fetch(Repeat(2, 400), maxWaitMs: 3_600_000), 11));
        await Wait.UntilAsync(() => node.Memory.ReservedBytes > node.Memory.Limits.SharedBytes);

        await producer.SendAsync([.. WireClient.Encode(Produce(Records.Batch("a"), 400), 9), .. WireClient.Encode(Produce(Records.Batch("b"), 1), 9)]);

        Assert.Equal(0, (await producer.ReceiveAsync<ProduceResponse>(9)).Responses[0].PartitionResponses[0].BaseOffset);
        Assert.Equal(400, (await producer.ReceiveAsync<ProduceResponse>(9)).Responses[0].PartitionResponses[0].BaseOffset);
        Assert.Equal(ErrorCode.None, (await consumer.ReceiveAsync<FetchResponse>(11)).ErrorCode);
    }

    [Fact]
    public async Task A_regular_expression_with_too_many_character_sets_is_rejected_before_it_is_compiled()
    {
        await using var node = await SmallHeapNode.StartAsync(96 * MiB);
        using var client = await node.ConnectWithSamplesAsync();

        Assert.Equal(ErrorCode.InvalidRequest, await ListAsync(index => $"{(char)(0x4e00 + index)}"));
        Assert.Equal(ErrorCode.InvalidRequest, await ListAsync(index => $@"\u{0x4e00 + index:x}"));
        Assert.Equal(ErrorCode.InvalidRequest, await ListAsync(index => $"[^{index}]"));
        await Wait.UntilAsync(async () => await ListAsync(index => $@"orders-{index}\.[a-z]|") == ErrorCode.None);

        async Task<ErrorCode> ListAsync(Func<int, string> part) =>
            (
                await client.CallAsync(new ListTransactionsRequest { TransactionalIdPattern = string.Concat(Enumerable.Range(0, 300).Select(part)) }, 2)
            ).ErrorCode;
    }

    [Fact]
    public async Task Large_JoinGroup_requests_that_wait_for_a_rebalance_do_not_delay_large_produce_requests()
    {
        await using var broker = await Brokers.StartAsync(
            ("queued.max.request.bytes", "300000"),
            ("socket.request.max.bytes", "300000"),
            ("group.initial.rebalance.delay.ms", "600000")
        );
        await using var words = await TopicClient.CreateAsync(broker);
        await words.Raw.CallAsync(new FindCoordinatorRequest { Key = Group }, 3);
        await Wait.UntilAsync(async () => await CountMembersAsync() == 0);
        await using RawClient first = await RawClient.ConnectAsync(broker),
            second = await RawClient.ConnectAsync(broker);
        var join = new JoinGroupRequest
        {
            GroupId = Group,
            SessionTimeoutMs = 600_000,
            RebalanceTimeoutMs = 600_000,
            ProtocolType = "custom",
            Protocols = [new() { Name = "first", Metadata = new byte[200_000] }],
        };
        await first.SendAsync(join, 3);
        await second.SendAsync(join, 3);
        await Wait.UntilAsync(async () => await CountMembersAsync() == 2);

        Assert.Equal(ErrorCode.None, (await words.ProduceAsync(Records.Batch(new string('a', 200_000)))).ErrorCode);

        async Task<int> CountMembersAsync() =>
            (await words.Raw.CallAsync(new DescribeGroupsRequest { Groups = [Group] }, 5)).Groups[0] is { ErrorCode: ErrorCode.None } group
                ? group.Members.Count
                : -1;
    }

    [Fact]
    public async Task An_error_message_that_is_too_long_for_its_field_is_truncated()
    {
        await using var node = await SmallHeapNode.StartAsync(96 * MiB);
        using var client = new WireClient(node.Port);

        var response = await client.CallAsync(new DescribeUserScramCredentialsRequest { Users = [new() { Name = new('a', short.MaxValue) }] }, 0);

        Assert.Equal(ErrorCode.ResourceNotFound, response.Results[0].ErrorCode);
        Assert.EndsWith("aaa...", response.Results[0].ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_record_errors_of_a_produce_response_are_limited()
    {
        await using var node = await SmallHeapNode.StartAsync(96 * MiB);
        using var client = await node.ConnectWithSamplesAsync();
        var fromFuture = Records.Batch(long.MaxValue / 2, [.. Repeat("", 10)]);

        var partitions = (await client.CallAsync(Produce(fromFuture, 500), 9)).Responses[0].PartitionResponses;

        Assert.All(partitions, partition => Assert.Equal(ErrorCode.InvalidTimestamp, partition.ErrorCode));
        Assert.Equal(1000, partitions.Sum(partition => partition.RecordErrors.Count));
    }

    private static ProduceRequest Produce(byte[] batch, int times) =>
        new()
        {
            Acks = 1,
            TimeoutMs = 60_000,
            TopicData = [new() { Name = Topic, PartitionData = Repeat(new ProduceRequest.PartitionProduceData { Index = 1, Records = batch }, times) }],
        };

    private static List<T> Repeat<T>(T element, int count) => [.. Enumerable.Repeat(element, count)];

    private static DescribeConfigsRequest DescribeBroker(int times) =>
        new()
        {
            Resources = Repeat(
                new DescribeConfigsRequest.DescribeConfigsResource
                {
                    ResourceType = 4,
                    ResourceName = "1",
                    ConfigurationKeys = null,
                },
                times
            ),
        };

    private static FetchRequest Fetch(IEnumerable<int> partitions, int maxWaitMs) =>
        new()
        {
            MaxWaitMs = maxWaitMs,
            MinBytes = MiB,
            MaxBytes = MiB,
            SessionEpoch = -1,
            Topics =
            [
                new()
                {
                    Topic = Topic,
                    Partitions = [.. partitions.Select(index => new FetchRequest.FetchPartition { Partition = index, PartitionMaxBytes = MiB })],
                },
            ],
        };
}
