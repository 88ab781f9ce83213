using System.Net.Sockets;
using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.RestProxy.Tests;

/// <summary>An HTTP response.</summary>
internal sealed record Reply(int Status, string Text, IReadOnlyDictionary<string, string> Headers)
{
    public JsonNode Json => JsonNode.Parse(Text)!;

    /// <summary>The error code, or else the status.</summary>
    public int Code => (Status >= 300 ? (int?)Json["error_code"] : null) ?? Status;
}

/// <summary>A broker with the topic events of three partitions, a proxy, and clients for both.</summary>
internal sealed class TestProxy : IAsyncDisposable
{
    public const string Json = "Content-Type: application/vnd.kafka.json.v2+json";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Dictionary<string, string> _client;
    private readonly ClientEnvironment _environment;

    private TestProxy(TestBroker broker, string[] client)
    {
        (Broker, _client) = (broker, Properties([$"bootstrap.servers={broker.BootstrapServers}", .. client]));
        _environment = ClientEnvironment.ForProgram() with { Transport = broker.Transport };
        Admin = new AdminClient(AdminClientOptions.Parse(_client), _environment);
    }

    public TestBroker Broker { get; }

    public AdminClient Admin { get; }

    public ProxyServer Server { get; private set; } = null!;

    public RecordingLogger Log { get; } = new();

    public SkippingClock Clock { get; } = new();

    public static Dictionary<string, string> Properties(params string[] settings) =>
        settings.Select(line => line.Split('=', 2)).GroupBy(pair => pair[0]).ToDictionary(key => key.Key, key => key.Last()[1]);

    public static Task<TestProxy> StartAsync(params string[] settings) => StartAsync(new TestBrokerOptions { InMemory = true }, [], settings);

    public static async Task<TestProxy> StartAsync(TestBrokerOptions broker, string[] adminSettings, params string[] settings)
    {
        var proxy = new TestProxy(await TestBroker.StartAsync(broker), adminSettings);
        await proxy.CreateTopicAsync("events", 3);
        await proxy.RestartAsync(settings);
        return proxy;
    }

    public async Task RestartAsync(params string[] settings)
    {
        if (Server is not null)
            await Server.DisposeAsync();
        Server = await ProxyServer.StartAsync(
            Properties(["listeners=http://127.0.0.1:0", $"bootstrap.servers=PLAINTEXT://{Broker.BootstrapServers}", "schema.registry.url=", .. settings]),
            _environment with
            {
                LoggerFactory = Log,
                Time = Clock,
            },
            ClientEnvironment.ForProgram().Transport
        );
    }

    /// <summary>Sets the memory budget for the next restart. It is internal to the client.</summary>
    public void SetMemoryBudget(long bytes)
    {
        var memory = typeof(ClientEnvironment).GetProperty("Memory", BindingFlags.Instance | BindingFlags.NonPublic)!;
        memory.SetValue(_environment, Activator.CreateInstance(memory.PropertyType, bytes));
    }

    public async Task CreateTopicAsync(string name, int partitions, params string[] settings)
    {
        var configs = Properties(settings).ToDictionary(pair => pair.Key, string? (pair) => pair.Value);
        var topic = new NewTopic
        {
            Name = name,
            PartitionCount = partitions,
            Configs = configs,
        };
        (await Admin.CreateTopicsAsync([topic])).ThrowIfAnyFailed();
        await Wait.UntilAsync(async () => (await Admin.DescribeTopicsAsync([name]))[name].IsSuccess);
    }

    public Task<Reply> GetAsync(string path, params string[] headers) => SendAsync("GET", path, null, headers);

    public Task<Reply> PostAsync(string path, string body, params string[] headers) => SendAsync("POST", path, Encoding.UTF8.GetBytes(body), headers);

    public async Task<Reply> SendAsync(string method, string path, byte[]? body, params string[] headers)
    {
        using var request = new HttpRequestMessage(new(method), Server.Addresses[0] + path) { Content = body is null ? null : new ByteArrayContent(body) };
        foreach (var header in headers.Select(line => line.Split(": ", 2)))
            Assert.True(
                request.Headers.TryAddWithoutValidation(header[0], header[1]) || request.Content!.Headers.TryAddWithoutValidation(header[0], header[1])
            );
        using var response = await _http.SendAsync(request);
        var received = response.Headers.ToDictionary(header => header.Key, header => string.Join(',', header.Value), StringComparer.OrdinalIgnoreCase);
        return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(), received);
    }

    /// <summary>Opens a connection and sends text, which may be an incomplete request.</summary>
    public async Task<StreamReader> OpenAsync(string text)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", new Uri(Server.Addresses[0]).Port);
        var stream = new NetworkStream(socket, ownsSocket: true);
        await stream.WriteAsync(Encoding.UTF8.GetBytes(text));
        return new StreamReader(stream);
    }

    public async Task ProduceAsync(string topic, string key, string value)
    {
        await using var producer = new Producer<string, string>(ProducerOptions.Parse(_client), environment: _environment);
        await producer.ProduceAsync(new(topic, key, value));
    }

    /// <summary>Reads all records of a topic, ordered by partition and offset.</summary>
    public async Task<List<ConsumeResult<byte[]?, byte[]?>>> ReadAsync(string topic = "events")
    {
        var partitions = (await Admin.DescribeTopicsAsync([topic]))[topic].Value.Partitions.Select(one => new TopicPartition(topic, one.Partition)).ToList();
        var count = (await Admin.ListOffsetsAsync(partitions.ToDictionary(one => one, _ => OffsetSpec.Latest))).Values.Sum(end => end.Value.Offset);
        var options = ConsumerOptions.Parse(_client) with { AutoOffsetReset = OffsetReset.Earliest };
        await using var consumer = new Consumer<byte[]?, byte[]?>(options, environment: _environment);
        consumer.Assign([.. partitions]);
        List<ConsumeResult<byte[]?, byte[]?>> records = [];
        while (records.Count < count)
            records.AddRange(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
        return [.. records.OrderBy(record => record.TopicPartition.Partition).ThenBy(record => record.Offset)];
    }

    /// <summary>Reads all records as "KEY VALUE", with a dash for null.</summary>
    public async Task<List<string>> ReadTextAsync(string topic = "events") =>
        (await ReadAsync(topic)).ConvertAll(record =>
            $"{Encoding.UTF8.GetString(record.Key ?? [.. "-"u8])} {Encoding.UTF8.GetString(record.Value ?? [.. "-"u8])}"
        );

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Server.DisposeAsync();
        await Admin.DisposeAsync();
        await Broker.DisposeAsync();
    }

    /// <summary>The system clock, whose timestamps can skip ahead. Timers are not affected.</summary>
    internal sealed class SkippingClock : TimeProvider
    {
        private long _skipped;

        public void Skip(int seconds) => Interlocked.Add(ref _skipped, seconds * TimestampFrequency);

        public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref _skipped);
    }
}
