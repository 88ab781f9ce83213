using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Data;

public sealed class FetchTests
{
    [Fact]
    public async Task A_fetch_in_the_middle_of_a_batch_returns_the_whole_batch()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        await words.ProduceAsync(Records.Batch("a", "b", "c"));

        Assert.Equal(["0:a", "1:b", "2:c"], Records.Values((await words.FetchAsync(1)).Records));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(-1)]
    public async Task Fetch_outside_the_log_returns_OFFSET_OUT_OF_RANGE(long offset)
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        await words.ProduceAsync(Records.Batch("a", "b", "c"));

        Assert.Equal(ErrorCode.OffsetOutOfRange, (await words.FetchAsync(offset)).ErrorCode);
    }

    [Fact]
    public async Task Fetch_returns_the_whole_first_batch_regardless_of_size_limits()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        await words.ProduceAsync(Records.Batch(new string('x', 5000)));
        await words.ProduceAsync(Records.Batch("b"));

        Assert.Single(Records.Values((await words.FetchAsync(0, maxBytes: 1)).Records));
    }

    [Fact]
    public async Task A_waiting_fetch_is_woken_by_the_append_that_satisfies_it()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        await using var reader = await TopicClient.ConnectAsync(broker);
        await reader.Raw.SendAsync(reader.FetchRequest(0, maxWaitMs: 600_000, minBytes: 1), 11);

        await words.ProduceAsync(Records.Batch("a"));

        var woken = await reader.Raw.ReceiveAsync<FetchResponse>(11);
        Assert.Equal(["0:a"], Records.Values(woken!.Responses[0].Partitions[0].Records));
    }

    [Fact]
    public async Task ListOffsets_pipelined_after_a_delayed_fetch_is_not_older_than_the_fetch_response()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        await using var reader = await TopicClient.ConnectAsync(broker);
        var latest = new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = reader.Topic, Partitions = [new() { Timestamp = -1 }] }] };
        await reader.Raw.SendTogetherAsync((reader.FetchRequest(0, maxWaitMs: 600_000, minBytes: 1), 11), (latest, 11));
        // The broker has read both requests by the time it responds to this one.
        await words.ListOffsetAsync(-1);

        await words.ProduceAsync(Records.Batch("a"));

        Assert.Equal(1, (await reader.Raw.ReceiveAsync<FetchResponse>(11))!.Responses[0].Partitions[0].HighWatermark);
        // A consumer uses the later response as the log end offset, so a stale value would give a lag of -1.
        Assert.Equal(1, (await reader.Raw.ReceiveAsync<ListOffsetsResponse>(11))!.Topics[0].Partitions[0].Offset);
    }

    [Fact]
    public async Task A_delayed_fetch_waits_until_min_bytes_are_available()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        await using var reader = await TopicClient.ConnectAsync(broker);
        var batch = Records.Batch("a");
        await reader.Raw.SendAsync(reader.FetchRequest(0, maxWaitMs: 600_000, minBytes: 3 * batch.Length), 11);

        for (var i = 0; i < 3; i++)
            await words.ProduceAsync(Records.Batch("a"));

        var woken = await reader.Raw.ReceiveAsync<FetchResponse>(11);
        Assert.Equal(3, Records.Values(woken!.Responses[0].Partitions[0].Records).Count);
    }

    [Fact]
    public async Task A_fetch_that_reaches_its_partition_limit_does_not_wait()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        for (var i = 0; i < 3; i++)
            await words.ProduceAsync(Records.Batch("a"));
        var limit = (2 * Records.Batch("a").Length) + 1;

        var fetched = await words.FetchAsync(0, maxWaitMs: 600_000, minBytes: limit, maxBytes: limit);

        Assert.Equal(2, Records.Values(fetched.Records).Count);
    }

    [Fact]
    public async Task Fetch_from_a_closed_segment_does_not_wait_for_min_bytes()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker, configs: ("segment.bytes", "1048576"));
        for (var i = 0; i < 2; i++)
            await words.ProduceAsync(Records.Batch(new string('x', 600_000)));

        var fetched = await words.FetchAsync(0, maxWaitMs: 600_000, minBytes: 2 << 20);

        Assert.Single(Records.Values(fetched.Records));
    }

    [Fact]
    public async Task Fetch_min_bytes_is_capped_at_the_broker_fetch_max_bytes()
    {
        await using var broker = await Brokers.StartAsync(("fetch.max.bytes", "1024"));
        await using var words = await TopicClient.CreateAsync(broker);
        await words.ProduceAsync(Records.Batch(new string('x', 2000)));

        var fetched = await words.FetchAsync(0, maxWaitMs: 600_000, minBytes: 100_000);

        Assert.Single(Records.Values(fetched.Records));
    }

    [Fact]
    public async Task An_empty_fetch_responds_after_the_maximum_wait()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);

        var fetched = await words.FetchAsync(0, maxWaitMs: 20, minBytes: 1);

        Assert.Equal(ErrorCode.None, fetched.ErrorCode);
        Assert.Equal(0, fetched.Records!.Value.Length);
    }

    [Fact]
    public async Task Deleting_the_topic_wakes_its_waiting_fetch()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        await using var reader = await TopicClient.ConnectAsync(broker);
        await reader.Raw.SendAsync(reader.FetchRequest(0, maxWaitMs: 600_000, minBytes: 1), 11);

        await words.Raw.CallAsync(new DeleteTopicsRequest { TopicNames = ["words"], TimeoutMs = 10_000 }, 5);

        var woken = await reader.Raw.ReceiveAsync<FetchResponse>(11);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, woken!.Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Fetch_with_a_future_leader_epoch_returns_UNKNOWN_LEADER_EPOCH()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);
        var request = words.FetchRequest(0);
        request.Topics[0].Partitions[0].CurrentLeaderEpoch = 99;

        Assert.Equal(ErrorCode.UnknownLeaderEpoch, (await words.Raw.CallAsync(request, 11)).Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Records_survive_a_restart()
    {
        await using var broker = await Brokers.StartAsync();
        await using (var words = await TopicClient.CreateAsync(broker))
            await words.ProduceAsync(Records.Batch("a", "b"));

        await broker.RestartAsync();

        await using var again = await TopicClient.ConnectAsync(broker);
        Assert.Equal(["0:a", "1:b"], Records.Values((await again.FetchAsync(0)).Records));
        Assert.Equal(2, (await again.ProduceAsync(Records.Batch("c"))).BaseOffset);
    }
}
