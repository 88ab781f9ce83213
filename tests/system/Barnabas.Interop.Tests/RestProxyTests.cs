using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Barnabas.Interop.Tests;

/// <summary>The REST Proxy as a process.</summary>
public sealed partial class RestProxyTests : IDisposable
{
    private const string Started = "Server started, listening for requests";

    private readonly DataFolder _folder = new();
    private readonly string _url = $"http://127.0.0.1:{FreePorts.Next()}";
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_requests_of_the_guide_work_with_the_embedded_proxy()
    {
        using var node = StartNode("--schema-registry", "--schema-registry-listener", "http://127.0.0.1:0");
        await node.WaitForAsync(line => line == $"  ingest   {_url}");

        await CheckGuideAsync();
        foreach (
            var (format, schema) in ((string, string)[])
                [("avro", """{"type":"map","values":"int"}"""), ("jsonschema", "{}"), ("protobuf", "message M { optional int32 a = 1; }")]
        )
        {
            var body = $$$"""{"value_schema":{{{JsonValue.Create(schema).ToJsonString()}}},"records":[{"value":{"a":1}}]}""";
            using var response = await _http.PostAsync($"{_url}/topics/{format}", new StringContent(body, null, $"application/vnd.kafka.{format}.v2+json"));
            Assert.Contains("\"offset\":0", await response.Content.ReadAsStringAsync());
        }
        Assert.Equal(0, await node.EndAsync());
    }

    [Fact]
    public async Task The_embedded_proxy_does_not_borrow_the_permissions_of_a_secured_node()
    {
        using var node = StartNode(
            "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "--override=super.users=User:ANONYMOUS"
        );
        await node.WaitForAsync(line => line.StartsWith("  ingest", StringComparison.Ordinal));

        Assert.Contains("does not run: The node is secured", node.Lines[^1]);
    }

    [Fact]
    [LongScenario]
    public async Task The_requests_of_the_guide_work_with_a_proxy_for_Apache_Kafka()
    {
        await using var kafka = await ServerProcess.StartAsync(Distribution.ApacheKafka(), _folder);
        using var proxy = await StartProxyAsync();

        await CheckGuideAsync();
        Assert.Contains("\"in_sync\":true", await _http.GetStringAsync($"{_url}/topics/readings"));
        Assert.Equal(0, await proxy.EndAsync());
    }

    [Fact]
    [LongScenario]
    public async Task Every_acknowledged_record_is_in_its_topic_after_kills_of_the_proxy_and_the_broker()
    {
        var (broker, proxy) = (await ServerProcess.StartAsync(Distribution.Barnabas, _folder), await StartProxyAsync());
        using var stop = new CancellationTokenSource();
        var (acknowledged, next) = (new ConcurrentBag<string>(), 0);
        var writers = Task.WhenAll(Enumerable.Range(0, 8).Select(WriteAsync));
        try
        {
            for (var round = 0; round < 3; round++)
            {
                await AwaitProgressAsync();
                proxy.Dispose();
                proxy = await StartProxyAsync();
                await AwaitProgressAsync();
                await broker.DisposeAsync();
                broker = await ServerProcess.StartAsync(Distribution.Barnabas, _folder);
            }
            await AwaitProgressAsync();
            await stop.CancelAsync();
            await writers;

            // No request is repeated, so the proxy's own retries must not duplicate a record.
            var stored = await ReadAsync("events");
            Assert.Empty(acknowledged.Except(stored));
            Assert.Distinct(stored);
            TestContext.Current.TestOutputHelper!.WriteLine($"{acknowledged.Count} records acknowledged, {stored.Length} stored");
        }
        finally
        {
            await stop.CancelAsync();
            proxy.Dispose();
            await broker.DisposeAsync();
        }

        Task AwaitProgressAsync()
        {
            var goal = acknowledged.Count + 2000;
            return Wait.UntilAsync(() => acknowledged.Count >= goal);
        }

        async Task WriteAsync(int writer)
        {
            while (!stop.IsCancellationRequested)
            {
                var records = Enumerable.Range(0, writer + 1).Select(_ => $$"""{"id":{{Interlocked.Increment(ref next)}}}""").ToList();
                try
                {
                    using var response = await _http.PostAsync($"{_url}/ingest/events?key=id", new StringContent(string.Join('\n', records)));
                    if (response.StatusCode == HttpStatusCode.OK)
                        records.ForEach(acknowledged.Add);
                }
                catch (HttpRequestException)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(20));
                }
            }
        }
    }

    [GeneratedRegex(@"^```sh\n(curl .*?)\n```\n[^`]*```\n(.*?)\n```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex RequestAndResponse();

    private async Task CheckGuideAsync()
    {
        Assert.SkipUnless(Command.IsInstalled("curl"), "curl is not installed");
        var examples = RequestAndResponse().Matches(await File.ReadAllTextAsync(Path.Combine(Distribution.Checkout, "docs", "rest-proxy.md")));
        Assert.Equal(2, examples.Count);
        foreach (Match example in examples)
        {
            var line = example.Groups[1].Value.Replace("http://localhost:8082", _url, StringComparison.Ordinal);
            Assert.Contains(_url, line);
            Assert.Equal(example.Groups[2].Value, (await Command.RunAsync("sh", ["-c", line + " --noproxy '*'"])).EnsureSuccess().Output);
        }
        Assert.Equal(["""{"sensor":"oven-1","celsius":181.5}""", """{"celsius":179.0}"""], await ReadAsync("readings"));
    }

    private async Task<string[]> ReadAsync(string topic)
    {
        var count = (long)JsonNode.Parse(await _http.GetStringAsync($"{_url}/topics/{topic}/partitions/0/offsets"))!["end_offset"]!;
        var arguments = $"--bootstrap-server localhost:{_folder.Port} --topic {topic} --partition 0 --offset earliest --max-messages {count}";
        return (await Distribution.Barnabas.RunAsync("kafka-console-consumer", arguments.Split(' '))).EnsureSuccess().Lines;
    }

    private async Task<PrintingProcess> StartProxyAsync()
    {
        var file = Path.Combine(_folder.Path, "kafka-rest.properties");
        var shipped = await File.ReadAllTextAsync(Path.Combine(Distribution.Barnabas.Home, "etc", "kafka-rest", "kafka-rest.properties"));
        await File.WriteAllTextAsync(file, $"{shipped}listeners={_url}\nbootstrap.servers=localhost:{_folder.Port}\nschema.registry.url=\n");
        var proxy = Start("kafka-rest-start", file);
        await proxy.WaitForAsync(line => line.Contains(Started, StringComparison.Ordinal));
        return proxy;
    }

    private PrintingProcess StartNode(params string[] options) =>
        Start([
            .. $"start --port {_folder.Port} --console-listener none --rest-proxy --rest-proxy-listener {_url} --data".Split(' '),
            _folder.LogDirectory,
            .. options,
        ]);

    private PrintingProcess Start(params string[] arguments) =>
        new("sh", ["-c", "export LOG_DIR=\"$0\"; exec \"$@\" 2>&1", _folder.Path, Path.Combine(Distribution.Barnabas.Home, "bin", "barnabas"), .. arguments]);
}
