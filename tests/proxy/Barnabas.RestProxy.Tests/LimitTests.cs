using Barnabas.Testing;

namespace Barnabas.RestProxy.Tests;

public sealed class LimitTests
{
    private static readonly string[] SmallBuffer = ["barnabas.rest.max.request.bytes=10000", "barnabas.rest.buffer.bytes=80000"];
    private static readonly string Large = $$"""{"a":"{{new string('x', 7000)}}"}""";

    [Fact]
    public async Task An_outage_gives_429_above_the_buffer_limit_and_shutdown_responds_to_the_rest()
    {
        await using var proxy = await TestProxy.StartAsync([.. SmallBuffer, "producer.delivery.timeout.ms=200000"]);
        Assert.Equal(200, (await proxy.PostAsync("/ingest/events", Large)).Status);
        proxy.Broker.Faults.DropsBytes = true;

        var requests = Enumerable.Range(0, 12).Select(_ => proxy.PostAsync("/ingest/events", Large)).ToList();
        await Wait.UntilAsync(() => requests.Count(request => request.IsCompleted) >= 9);
        Assert.All(await Task.WhenAll(requests.Where(request => request.IsCompleted)), reply =>
            Assert.Equal((429, "1"), (reply.Status, reply.Headers["Retry-After"]))
        );
        await proxy.Server.DisposeAsync();

        Assert.All(await Task.WhenAll(requests), reply => Assert.True(reply.Status is 429 or 503, reply.Text));
        Assert.Contains(await Task.WhenAll(requests), reply => reply.Status == 503);
        proxy.Broker.Faults.DropsBytes = false;
    }

    [Theory]
    [InlineData("avro", "{'type':'array','items':'int'}", "[0]")]
    [InlineData("jsonschema", "{'type':'array'}", "[0]")]
    [InlineData("protobuf", "message Wave { repeated int32 samples = 1; }", "{'samples':[0]}")]
    public async Task A_request_that_exceeds_the_memory_budget_is_rejected_before_it_is_parsed(string format, string schema, string value)
    {
        await using var proxy = await TestProxy.StartAsync();
        await using var registry = await TestSchemaRegistry.StartAsync(proxy.Broker);
        proxy.SetMemoryBudget(2 << 20);
        await proxy.RestartAsync($"schema.registry.url={registry.Url}");

        Assert.Equal(413, (await PostAsync(samples: 30_000)).Status);
        Assert.Equal(200, (await PostAsync(samples: 10_000)).Status);
        Assert.Equal(413, (await proxy.PostAsync("/ingest/events", $$"""{"a":"{{new string('x', 900_000)}}"}""")).Status);

        Task<Reply> PostAsync(int samples)
        {
            var record = value.Replace("0", string.Join(',', new int[samples]), StringComparison.Ordinal).Replace('\'', '"');
            var body = $$"""{"value_schema":"{{schema.Replace("'", "\\\"", StringComparison.Ordinal)}}","records":[{"value":{{record}}}]}""";
            return proxy.PostAsync("/topics/events", body, $"Content-Type: application/vnd.kafka.{format}.v2+json");
        }
    }

    [Fact]
    public async Task A_record_that_times_out_has_an_unknown_outcome_and_the_proxy_recovers()
    {
        await using var proxy = await TestProxy.StartAsync([.. SmallBuffer, "producer.request.timeout.ms=1000", "producer.delivery.timeout.ms=1000"]);
        await Wait.UntilAsync(async () => (await proxy.PostAsync("/ingest/events", Large)).Status == 200);
        proxy.Broker.Faults.DropsBytes = true;

        var replies = await Task.WhenAll(proxy.PostAsync("/ingest/events", Large), proxy.PostAsync("/topics/events", """{"records":[{}]}""", TestProxy.Json));

        Assert.Equal((503, "unknown"), (replies[0].Status, (string?)replies[0].Json["failed"]![0]!["outcome"]));
        Assert.Equal((503, 50003), (replies[1].Status, (int?)replies[1].Json["offsets"]![0]!["error_code"]));
        Assert.StartsWith("The outcome is unknown", (string?)replies[1].Json["offsets"]![0]!["error"]);
        proxy.Broker.Faults.DropsBytes = false;
        proxy.Broker.Faults.CutAll();
        for (var i = 0; i < 20; i++)
            await Wait.UntilAsync(async () => (await proxy.PostAsync("/ingest/events", Large)).Status == 200);
    }

    [Fact]
    public async Task An_unreachable_cluster_gives_503_before_any_record_is_sent()
    {
        await using var proxy = await TestProxy.StartAsync($"bootstrap.servers=localhost:{FreePorts.Next()}", "producer.max.block.ms=200");

        var reply = await proxy.PostAsync("/ingest/events", "{}");

        Assert.Equal((503, null), (reply.Code, reply.Json["failed"]));
        Assert.Equal(503, (await proxy.GetAsync("/topics")).Code);
    }

    [Fact]
    public async Task Shutdown_waits_for_the_acknowledgement_of_a_request_in_flight()
    {
        await using var proxy = await TestProxy.StartAsync("producer.linger.ms=500");
        using var connection = await proxy.OpenAsync("POST /ingest/events HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
        Assert.Equal("HTTP/1.1 100 Continue", await connection.ReadLineAsync());

        var stopping = proxy.Server.DisposeAsync();
        await connection.BaseStream.WriteAsync("{}"u8.ToArray());

        Assert.EndsWith("""{"acknowledged":1}""", await connection.ReadToEndAsync());
        await stopping;
        Assert.Single(await proxy.ReadAsync());
    }

    [Fact]
    public async Task A_stalled_body_times_out_and_releases_its_memory()
    {
        await using var proxy = await TestProxy.StartAsync([.. SmallBuffer, "barnabas.rest.transfer.timeout.ms=500"]);
        var stalled = await Task.WhenAll(
            Enumerable.Range(0, 12).Select(_ => proxy.OpenAsync($"POST /ingest/events HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9000\r\n\r\n{Large}"))
        );

        var statuses = await Task.WhenAll(stalled.Select(async connection => (await connection.ReadLineAsync())!.Split(' ')[1]));

        Assert.Contains("408", statuses);
        Assert.Empty(statuses.Except(["408", "429"]));
        await Wait.UntilAsync(async () => (await proxy.PostAsync("/ingest/events", Large)).Status == 200);
        Array.ForEach(stalled, connection => connection.Dispose());
    }

    [Fact]
    public async Task A_connection_above_the_limit_receives_429()
    {
        await using var proxy = await TestProxy.StartAsync("barnabas.rest.max.connections=1");
        using (var first = await proxy.OpenAsync("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"))
        {
            Assert.Equal("HTTP/1.1 200 OK", await first.ReadLineAsync());
            Assert.Equal(429, (await proxy.PostAsync("/ingest/events", "{}")).Code);
        }

        await Wait.UntilAsync(async () => (await proxy.GetAsync("/")).Status == 200);
        Assert.Empty(await proxy.ReadAsync());
    }
}
