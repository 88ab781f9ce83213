using System.Net.Http;
using System.Text;
using Barnabas.Broker.Tests.Support;
using Barnabas.Testing;
using Barnabas.Transport;
using Barnabas.Transport.Sockets;

namespace Barnabas.Broker.Tests.Telemetry;

public sealed class TelemetryEndpointTests
{
    [Fact]
    public async Task Broker_and_controller_metrics_use_the_Kafka_exporter_names()
    {
        await using var broker = await StartAsync();
        await using var client = await TopicClient.CreateAsync(broker, "orders");
        var records = Records.Batch("one", "two", "three");
        await client.ProduceAsync(records);
        await client.FetchAsync(0);

        var metrics = await GetAsync(broker, "/metrics");

        Assert.Equal(3, Value(metrics, "kafka_server_brokertopicmetrics_messagesin_total{topic=\"orders\"}"));
        Assert.Equal(records.Length, Value(metrics, "kafka_server_brokertopicmetrics_bytesin_total{topic=\"orders\"}"));
        Assert.Equal(records.Length, Value(metrics, "kafka_server_brokertopicmetrics_bytesout_total{topic=\"orders\"}"));
        Assert.Equal(3, Value(metrics, "kafka_log_log_logendoffset{topic=\"orders\",partition=\"0\"}"));
        Assert.Equal(records.Length, Value(metrics, "kafka_log_log_size{topic=\"orders\",partition=\"0\"}"));
        Assert.Equal(1, Value(metrics, "kafka_network_requestmetrics_requests_total{request=\"Produce\",version=\"9\"}"));
        Assert.True(Value(metrics, "kafka_network_requestmetrics_totaltimems{request=\"Produce\",version=\"9\",quantile=\"0.99\"}") > 0);
        Assert.Equal(0, Value(metrics, "kafka_server_replicamanager_underreplicatedpartitions"));
        Assert.Equal(
            (0, 1),
            (Value(metrics, "kafka_server_replicamanager_underminisrpartitioncount"), Value(metrics, "kafka_server_replicamanager_atminisrpartitioncount"))
        );
        Assert.Equal(1, Value(metrics, "kafka_controller_kafkacontroller_activecontrollercount"));
        Assert.Equal(1, Value(metrics, "kafka_server_socket_server_metrics_connection_count{listener=\"PLAINTEXT\"}"));
        Assert.InRange(Value(metrics, "kafka_network_socketserver_networkprocessoravgidlepercent"), 0, 1);
        Assert.Contains("# TYPE kafka_server_brokertopicmetrics_bytesin_total counter\n", metrics, StringComparison.Ordinal);
    }

    // The kafka_ metrics that strimzi-kafka.json and strimzi-kraft.json query, with the labels that they select or group by.
    [Theory]
    [InlineData("server_replicamanager", "", "leadercount partitioncount underreplicatedpartitions")]
    [InlineData("controller", "", "kafkacontroller_activecontrollercount kafkacontroller_offlinepartitionscount controllerstats_uncleanleaderelections_total")]
    [InlineData("cluster_partition", "{topic=\"orders\",partition=\"0\"}", "atminisr underminisr replicascount")]
    [InlineData("log_log", "{topic=\"orders\",partition=\"0\"}", "size")]
    [InlineData("server_brokertopicmetrics", "{topic=\"orders\"}", "bytesin_total messagesin_total totalproducerequests_total failedproducerequests_total")]
    [InlineData("server_brokertopicmetrics", "{topic=\"orders\"}", "bytesout_total totalfetchrequests_total failedfetchrequests_total")]
    [InlineData("network_socketserver", "", "networkprocessoravgidle_percent")]
    [InlineData("server_kafkarequesthandlerpool", "", "requesthandleravgidle_percent")]
    [InlineData("server_kafkaserver_linux", "", "disk_read_bytes disk_write_bytes")]
    [InlineData("server_socket_server_metrics", "{listener=\"PLAINTEXT\"}", "connection_count")]
    [InlineData("server_raftmetrics", "", "append_records_rate fetch_records_rate commit_latency_avg")]
    [InlineData("server_raftmetrics", "", "current_leader current_vote current_epoch high_watermark log_end_offset")]
    [InlineData("server_raftmetrics", "{current_state=\"leader\"}", "current_state")]
    [InlineData("server_raftchannelmetrics", "", "incoming_byte_total outgoing_byte_total request_total response_total")]
    public async Task The_series_of_the_Strimzi_dashboards_exist(string prefix, string labels, string names)
    {
        Assert.SkipWhen(prefix.EndsWith("linux", StringComparison.Ordinal) && !File.Exists("/proc/self/io"), "This system has no /proc/self/io");
        await using var broker = await StartAsync();
        await using var client = await TopicClient.CreateAsync(broker, "orders");

        var metrics = await GetAsync(broker, "/metrics");

        Assert.All(names.Split(' '), name => Assert.True(Value(metrics, $"kafka_{prefix}_{name}{labels}") >= 0));
    }

    [Fact]
    public async Task A_running_node_is_live_and_ready()
    {
        await using var broker = await StartAsync();
        Assert.Equal("alive\n", await GetAsync(broker, "/health/live"));
        Assert.Equal("ready\n", await GetAsync(broker, "/health/ready"));
        using var http = new HttpClient();
        Assert.Equal(System.Net.HttpStatusCode.NotFound, (await http.GetAsync(Address(broker, "/other"), TestContext.Current.CancellationToken)).StatusCode);
        Assert.Equal(
            System.Net.HttpStatusCode.MethodNotAllowed,
            (await http.PostAsync(Address(broker, "/metrics"), null, TestContext.Current.CancellationToken)).StatusCode
        );
    }

    [Fact]
    public async Task The_endpoint_is_disabled_if_no_metrics_listener_is_configured()
    {
        await using var broker = await TestBroker.StartAsync();
        Assert.Null(broker.MetricsEndPoint);
    }

    [Theory]
    [InlineData("hello\r\n\r\n", "400")]
    [InlineData("\u0016\u0003\u0001\u0002\r\n\r\n", "400")]
    [InlineData("GET /metrics HTTP/1.1\r\nX: ", "431")]
    public async Task Invalid_HTTP_requests_do_not_affect_other_clients(string head, string status)
    {
        await using var broker = await StartAsync();
        await using var peer = await ConnectAsync(broker);
        var text = head.EndsWith("\r\n\r\n", StringComparison.Ordinal) ? head : head + new string('x', 9000);
        await peer.SendAsync([Encoding.Latin1.GetBytes(text)], TestContext.Current.CancellationToken);
        var buffer = new byte[64];
        var received = await peer.ReceiveAsync(buffer, TestContext.Current.CancellationToken);
        Assert.StartsWith("HTTP/1.1 " + status, Encoding.ASCII.GetString(buffer, 0, received), StringComparison.Ordinal);
        Assert.Equal("ready\n", await GetAsync(broker, "/health/ready"));
    }

    [Fact]
    public async Task Idle_connections_do_not_lock_out_other_clients()
    {
        await using var broker = await StartAsync();
        List<ITransportConnection> idle = [];
        for (var i = 0; i < 100; i++)
            idle.Add(await ConnectAsync(broker));
        Assert.Equal("ready\n", await GetAsync(broker, "/health/ready"));
        var error = await Record.ExceptionAsync(async () => Assert.Equal(0, await idle[0].ReceiveAsync(new byte[1], TestContext.Current.CancellationToken)));
        Assert.True(error is null or TransportException, $"The oldest connection was not closed: {error}");
        foreach (var connection in idle)
            await connection.DisposeAsync();
    }

    private static Task<TestBroker> StartAsync() =>
        TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = new Dictionary<string, string> { ["barnabas.metrics.listener"] = "localhost:0" } });

    private static string Address(TestBroker broker, string path) => $"http://localhost:{broker.MetricsEndPoint!.Port}{path}";

    private static async Task<string> GetAsync(TestBroker broker, string path)
    {
        using var http = new HttpClient();
        return await http.GetStringAsync(Address(broker, path), TestContext.Current.CancellationToken);
    }

    private static async Task<ITransportConnection> ConnectAsync(TestBroker broker) =>
        await new SocketTransport().ConnectAsync("localhost", broker.MetricsEndPoint!.Port, TestContext.Current.CancellationToken);

    private static double Value(string metrics, string series)
    {
        var line = metrics.Split('\n').SingleOrDefault(l => l.StartsWith(series + " ", StringComparison.Ordinal));
        Assert.True(line is not null, $"no {series} in\n{metrics}");
        return double.Parse(line[(series.Length + 1)..], System.Globalization.CultureInfo.InvariantCulture);
    }
}
