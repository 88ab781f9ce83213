using System.Diagnostics;
using Barnabas.Broker.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Quotas;

public sealed class QuotaTests
{
    [Fact]
    public async Task A_producer_over_its_quota_gets_a_throttle_time_and_its_next_request_is_delayed()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        await SetAsync(client.Raw, ("client-id", "raw"), "producer_byte_rate", 1_000);
        var records = Records.Batch(new string('x', 10_100));

        var throttled = await client.Raw.CallAsync(TopicClient.ProduceRequest(client.Topic, records), 9);

        Assert.InRange(throttled.ThrottleTimeMs, 100, 2_000);
        Assert.Equal(ErrorCode.None, throttled.Responses[0].PartitionResponses[0].ErrorCode);
        var watch = Stopwatch.StartNew();
        await client.FetchAsync(0);
        Assert.True(watch.ElapsedMilliseconds >= throttled.ThrottleTimeMs - 60, $"served after {watch.ElapsedMilliseconds} of {throttled.ThrottleTimeMs} ms");
    }

    [Fact]
    public async Task A_client_id_quota_does_not_affect_other_clients()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        await SetAsync(client.Raw, ("client-id", "somebody"), "producer_byte_rate", 1);

        var response = await client.Raw.CallAsync(TopicClient.ProduceRequest(client.Topic, Records.Batch(new string('x', 10_000))), 9);

        Assert.Equal(0, response.ThrottleTimeMs);
    }

    [Fact]
    public async Task A_throttled_fetch_returns_no_data_and_does_not_consume_quota()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        await client.ProduceAsync(Records.Batch(new string('x', 3_000)));
        // With eleven one-second windows, the limit is 10 * 250 bytes, but the first batch is always returned whole.
        await SetAsync(client.Raw, ("user", "ANONYMOUS"), "consumer_byte_rate", 250);

        var throttled = await client.Raw.CallAsync(client.FetchRequest(0), 11);
        Assert.Empty(throttled.Responses);
        Assert.InRange(throttled.ThrottleTimeMs, 1_000, 4_000);

        await SetAsync(client.Raw, ("user", "ANONYMOUS"), "consumer_byte_rate", 1_000_000);
        var response = await client.Raw.CallAsync(client.FetchRequest(0), 11);
        Assert.Equal(0, response.ThrottleTimeMs);
        Assert.NotEqual(0, response.Responses[0].Partitions[0].Records!.Value.Length);
    }

    [Fact]
    public async Task Partitions_that_an_incremental_fetch_omits_do_not_count_towards_the_quota()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker, partitions: 20);
        await SetAsync(client.Raw, ("user", "ANONYMOUS"), "consumer_byte_rate", 250);
        var full = client.FetchRequest(0);
        full.SessionEpoch = 0;
        full.Topics[0].Partitions.AddRange(Enumerable.Range(1, 19).Select(index => new FetchRequest.FetchPartition { Partition = index }));
        var sessionId = (await client.Raw.CallAsync(full, 11)).SessionId;

        for (var epoch = 1; epoch <= 10; epoch++)
        {
            var response = await client.Raw.CallAsync(
                new FetchRequest
                {
                    ReplicaId = -1,
                    SessionId = sessionId,
                    SessionEpoch = epoch,
                },
                11
            );
            Assert.Equal((ErrorCode.None, sessionId, 0), (response.ErrorCode, response.SessionId, response.ThrottleTimeMs));
        }
    }

    [Fact]
    public async Task Requests_over_the_request_percentage_quota_are_throttled()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        await SetAsync(client.Raw, ("client-id", null), "request_percentage", 0.0001);

        var throttleTimeMs = await RepeatUntilThrottledAsync(async () => (await client.Raw.CallAsync(new MetadataRequest { Topics = null }, 9)).ThrottleTimeMs);

        Assert.InRange(throttleTimeMs, 1, 1_000);
    }

    [Fact]
    public async Task Inter_broker_requests_are_exempt_from_the_request_quota()
    {
        await using var broker = await Brokers.StartAsync();
        await using var client = await TopicClient.CreateAsync(broker);
        await SetAsync(client.Raw, ("client-id", null), "request_percentage", 0.0001);
        var fetch = client.FetchRequest(0);
        fetch.ReplicaId = 7;
        Assert.NotEqual(0, await RepeatUntilThrottledAsync(async () => (await client.Raw.CallAsync(client.FetchRequest(0), 11)).ThrottleTimeMs));

        Assert.Equal(0, (await client.Raw.CallAsync(fetch, 11)).ThrottleTimeMs);
        Assert.Equal(0, (await client.Raw.CallAsync(new ListOffsetsRequest { ReplicaId = 7 }, 7)).ThrottleTimeMs);
        Assert.Equal(0, (await client.Raw.CallAsync(new AddPartitionsToTxnRequest(), 4)).ThrottleTimeMs);
    }

    [Fact]
    public async Task CreateTopics_over_the_mutation_quota_is_rejected_with_a_throttle_time()
    {
        await using var broker = await Brokers.StartAsync();
        await using var raw = await RawClient.ConnectAsync(broker);
        await SetAsync(raw, ("user", "ANONYMOUS"), "controller_mutation_rate", 1);

        Assert.Equal(ErrorCode.None, (await CreateAsync(raw, "large", 20, 7)).Topics[0].ErrorCode);
        var refused = await CreateAsync(raw, "next", 1, 7);
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, refused.Topics[0].ErrorCode);
        Assert.InRange(refused.ThrottleTimeMs, 5_000, 10_000);

        // An older version that does not support the error is executed and then throttled.
        await using var old = await RawClient.ConnectAsync(broker);
        var late = await CreateAsync(old, "old", 1, 4);
        Assert.Equal(ErrorCode.None, late.Topics[0].ErrorCode);
        Assert.True(late.ThrottleTimeMs > 5_000);
    }

    [Fact]
    public async Task Quotas_survive_a_restart_and_DescribeClientQuotas_supports_every_match_type()
    {
        await using var broker = await Brokers.StartAsync();
        await using (var raw = await RawClient.ConnectAsync(broker))
        {
            await SetAsync(raw, ("user", "anna"), "producer_byte_rate", 100);
            await SetAsync(raw, ("user", null), "producer_byte_rate", 50);
            await SetAsync(raw, ("client-id", "app"), "consumer_byte_rate", 7);
            await SetAsync(raw, ("ip", "10.1.2.3"), "connection_creation_rate", 3);
        }
        await broker.RestartAsync();
        await using var after = await RawClient.ConnectAsync(broker);

        Assert.Equal(["user=anna producer_byte_rate=100"], await DescribeAsync(after, ("user", 0, "anna")));
        Assert.Equal(["user= producer_byte_rate=50"], await DescribeAsync(after, ("user", 1, null)));
        Assert.Equal(["user= producer_byte_rate=50", "user=anna producer_byte_rate=100"], await DescribeAsync(after, ("user", 2, null)));
        Assert.Equal(["ip=10.1.2.3 connection_creation_rate=3"], await DescribeAsync(after, ("ip", 2, null)));
        Assert.Equal(4, (await DescribeAsync(after)).Count);
    }

    private static Task<CreateTopicsResponse> CreateAsync(RawClient raw, string name, int partitions, short version)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 10_000 };
        request.Topics.Add(
            new()
            {
                Name = name,
                NumPartitions = partitions,
                ReplicationFactor = 1,
            }
        );
        return raw.CallAsync(request, version);
    }

    internal static async Task SetAsync(RawClient raw, (string Type, string? Name) entity, string key, double value)
    {
        var request = new AlterClientQuotasRequest();
        request.Entries.Add(new() { Entity = [new() { EntityType = entity.Type, EntityName = entity.Name }], Ops = [new() { Key = key, Value = value }] });
        Assert.Equal(ErrorCode.None, (await raw.CallAsync(request, 1)).Entries[0].ErrorCode);
    }

    // A single request can precede the quota taking effect, or stay below it.
    private static async Task<int> RepeatUntilThrottledAsync(Func<Task<int>> send)
    {
        var throttleTimeMs = 0;
        for (var attempt = 0; attempt < 1000 && throttleTimeMs == 0; attempt++)
            throttleTimeMs = await send();
        return throttleTimeMs;
    }

    private static async Task<List<string>> DescribeAsync(RawClient raw, params (string Type, sbyte MatchType, string? Match)[] filter)
    {
        var request = new DescribeClientQuotasRequest();
        foreach (var (type, matchType, match) in filter)
            request.Components.Add(
                new()
                {
                    EntityType = type,
                    MatchType = matchType,
                    Match = match,
                }
            );
        var response = await raw.CallAsync(request, 1);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return
        [
            .. response
                .Entries!.Select(e =>
                    string.Join(",", e.Entity.Select(n => $"{n.EntityType}={n.EntityName}"))
                    + " "
                    + string.Join(",", e.Values.Select(v => $"{v.Key}={v.Value}"))
                )
                .Order(StringComparer.Ordinal),
        ];
    }
}
