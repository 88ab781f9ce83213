using System.Text.RegularExpressions;
using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Connect;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;
using Barnabas.Testing;
using Barnabas.WorkerHost;
using Barnabas.WorkerHost.Metrics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Tests.Server;

/// <summary>The metrics and messages with which a worker on a secured cluster reports its problems. Its connectors log in as bob.</summary>
public sealed class ConnectorOutageTests : IAsyncLifetime
{
    private const string Module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    private const string Prefix = "kafka_connect_worker_connector_";
    private const string DeadLetters = "value.converter=IntegerConverter errors.tolerance=all errors.deadletterqueue.topic.name=";

    private readonly string _folder = Directory.CreateTempSubdirectory("outages").FullName;
    private readonly string _metrics = $"127.0.0.1:{FreePorts.Next()}";
    private readonly HttpClient _http = new();
    private TestBroker _broker = null!;
    private WorkerTelemetry _telemetry = null!;
    private ConnectNode _worker = null!;

    public async ValueTask InitializeAsync()
    {
        var secured = new Dictionary<string, string>
        {
            ["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT",
            ["inter.broker.listener.name"] = "PLAINTEXT",
            ["sasl.enabled.mechanisms"] = "PLAIN",
            ["sasl.mechanism.inter.broker.protocol"] = "PLAIN",
            ["listener.name.plaintext.plain.sasl.jaas.config"] = $"{Module} username=\"admin\" password=\"p\" user_admin=\"p\" user_bob=\"p\";",
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:admin;User:ANONYMOUS",
        };
        _broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = secured });
        var properties = new Dictionary<string, string>(Login("admin"))
        {
            ["key.converter"] = "StringConverter",
            ["value.converter"] = "StringConverter",
            ["listeners"] = "http://127.0.0.1:0",
            ["offset.storage.file.filename"] = $"{_folder}/offsets",
            ["barnabas.metrics.listener"] = _metrics,
        };
        foreach (var client in (string[])["producer", "consumer", "admin"])
            properties[client + ".sasl.jaas.config"] = Login("bob")["sasl.jaas.config"];
        var config = WorkerConfig.Standalone(properties);
        _telemetry = (await WorkerTelemetry.StartAsync(config, TimeProvider.System, NullLoggerFactory.Instance))!;
        _worker = await ConnectNode.StartAsync(config, ConnectRunner.Plugins, ClientEnvironment.ForProgram(), CancellationToken.None);
        await using (var producer = new Producer<string?, string>(ProducerOptions.Parse(Login("admin"))))
            foreach (var topic in (string[])["open-in", "hidden", "visible"])
                await producer.ProduceAsync(new(topic, null, "not a number"));
        await AllowAsync("--operation All --topic open- --group connect-open- --resource-pattern-type prefixed");
        await AllowAsync("--operation Describe --topic visible");
    }

    public async ValueTask DisposeAsync()
    {
        await _worker.DisposeAsync();
        await _telemetry.DisposeAsync();
        await _broker.DisposeAsync();
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_failed_task_names_the_principal_the_operation_and_the_resource_of_a_denial()
    {
        await File.WriteAllTextAsync($"{_folder}/lines", "line\n");
        var source = $"connector.class=FileStreamSource file={_folder}/lines topic=hidden";
        const string Creation = " topic.creation.default.partitions=1 topic.creation.default.replication.factor=1";
        (string Name, string Settings, string Message)[] denials =
        [
            ("open-a", Sink("hidden"), "consumer, User:bob, needs Read on topic hidden."),
            ("closed", Sink("open-in"), "consumer, User:bob, needs Read on group connect-closed."),
            ("open-b", Sink($"open-in {DeadLetters}new"), "admin client, User:bob, needs Create on topic new"),
            ("open-c", Sink($"open-in {DeadLetters}visible"), "producer, User:bob, needs Write on topic visible."),
            ("source", source, "producer, User:bob, needs Write on topic hidden."),
            ("creating", source + Creation, "admin client, User:bob, needs Create on topic hidden"),
        ];
        foreach (var (name, settings, _) in denials)
            await PutAsync(name, settings);

        foreach (var (name, _, message) in denials)
        {
            await Wait.UntilAsync(() => TaskOf(name)?.State == RunState.Failed);
            Assert.Contains(message, TaskOf(name)!.Trace!.Split('\n')[0], StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Every_problem_has_a_series_and_every_metric_of_the_rules_is_exported()
    {
        await UntilExportedAsync("barnabas_connect_worker_healthy 0");
        _telemetry.ExportTaskStates(_worker);
        var closed = FreePorts.Next();
        (string Name, string Settings)[] blocked =
        [
            ("file", $"connector.class=FileStreamSource file={_folder}/missing topic=open-out"),
            ("mqtt", $"connector.class=MqttSourceConnector mqtt.server.uri=tcp://127.0.0.1:{closed} mqtt.topics=a kafka.topic=open-out"),
            ("http", $"connector.class=HttpSourceConnector url=http://127.0.0.1:{closed}/ topic.name.pattern=open-out"),
        ];
        foreach (var (name, settings) in blocked)
            await PutAsync(name, settings);
        await PutAsync("open-letters", Sink($"open-in {DeadLetters}open-letters"));
        await PutAsync("open-lossy", Sink("open-in value.converter=IntegerConverter errors.tolerance=all"));
        await PutAsync("open-denied", Sink("hidden"));

        foreach (var (name, _) in blocked)
            await UntilExportedAsync($"{Prefix}waiting_task_count{{connector=\"{name}\"}} 1");
        await UntilExportedAsync(Prefix + """failed_task_count{connector="open-denied"} 1""");
        await UntilExportedAsync(Prefix + """has_lost_records{connector="open-lossy"} 1""");
        await UntilExportedAsync(Prefix + """dead_letter_age_seconds{connector="open-letters"}""");
        await _worker.Herder.RestartTaskAsync(new("open-letters", 0), CancellationToken.None);
        await UntilExportedAsync(Prefix + """unassigned{connector="open-letters"} 0""");

        var scrape = await ScrapeAsync(_metrics);
        Assert.Contains(Prefix + """dead_letter_age_seconds{connector="open-letters"}""", scrape, StringComparison.Ordinal);
        Assert.Contains("barnabas_connect_worker_healthy 1", scrape, StringComparison.Ordinal);
        Assert.Contains(Prefix + "waiting_seconds{connector=\"open-letters\"} 0\n", scrape, StringComparison.Ordinal);
        Assert.DoesNotContain(Prefix + "waiting_seconds{connector=\"mqtt\"} 0\n", scrape, StringComparison.Ordinal);

        // The reference lists the metrics of a running node. AlertTests causes lost remote records, and DedicatedMirrorTests checks the flows' metrics.
        var exported = scrape + await ScrapeConsoleAsync() + await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "reference", "metrics.md"));
        var known = Regex.Matches(exported, @"^(?:# TYPE |\| `)(\w+)", RegexOptions.Multiline).Select(match => match.Groups[1].Value);
        var missing = MonitoringFiles.Metrics.Except([.. known, "barnabas_tiered_storage_last_lost_offset"]);
        Assert.All(missing, name => Assert.StartsWith("barnabas_mirror_", name, StringComparison.Ordinal));
    }

    [Fact]
    public void Series_count_the_tasks_that_no_worker_runs_and_the_reports_of_other_workers()
    {
        var running = new Status(RunState.Running, "other", 1, null);
        var tasks = new Dictionary<int, Status>
        {
            [0] = running with { Difference = "A table was dropped." },
            [1] = running with { State = RunState.Unassigned },
        };
        var connector = running with { State = RunState.Failed, Lost = new(0, "The topic was re-created.", DateTimeOffset.UnixEpoch) };
        var description = (new ConnectorInfo("c", Login("bob"), 3, true), new ConnectorStatus("c", connector, tasks, true));

        var series = TaskStateMetrics.OfConnector("c", description, null, "this", DateTimeOffset.UnixEpoch).Where(sample => sample.Value > 0);

        Assert.Equal(
            ["failed 1", "unassigned 2", "replica_differs_task_count 1", "has_lost_records 1"],
            series.Select(sample => $"{sample.Name[Prefix.Length..]} {sample.Value}")
        );
    }

    [Fact]
    public async Task The_filter_of_the_demo_logs_in_and_needs_no_Create_ACL_for_existing_topics()
    {
        await AllowAsync("--operation Write --topic visible");
        using var login = LoginFile("bob");
        using var stop = new CancellationTokenSource();
        var filter = VerbRun.RunUntilAsync(
            ["fms", "filter", "--command-config", login.Path, .. "--keyword number --input open-in --output visible --group connect-open-f".Split(' ')],
            stop.Token
        );

        await Wait.UntilAsync(async () =>
            filter.IsCompleted
            || (
                await VerbRun.RunAsync(["get-offsets", "--bootstrap-server", _broker.BootstrapServers, "--command-config", login.Path, "--topic", "visible"])
            ).Out == "visible:0:2\n"
        );
        await stop.CancelAsync();

        Assert.Contains("1 of 1 records matched.", (await filter).Out, StringComparison.Ordinal);
    }

    private async Task<string> ScrapeConsoleAsync()
    {
        var tls = new Dictionary<string, string> { ["ssl.keystore.type"] = "PEM", ["ssl.keystore.location"] = new TestCertificates(_folder).Server + ".pem" };
        var address = $"127.0.0.1:{FreePorts.Next()}";
        var console = new ConsoleListener("127.0.0.1", 0, ConsoleListener.ParseAddress("", [], [])) { MetricsAddress = address };
        var (listener, metrics) = await console.WithTls(tls, TimeProvider.System).ListenAsync(ClientEnvironment.ForProgram());
        await using (listener)
        await using (metrics)
            return await ScrapeAsync(address);
    }

    private string Sink(string topicAndSettings) => $"connector.class=FileStreamSink file={_folder}/{Guid.NewGuid()} topics={topicAndSettings}";

    private Status? TaskOf(string name) => _worker.Herder.Describe(name)?.Status.Tasks.GetValueOrDefault(0);

    private Task PutAsync(string name, string settings) =>
        _worker.PutAsync(
            $"name={name} task.restart.enable=false {settings}".Split(' ').Select(text => text.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]),
            CancellationToken.None
        );

    private Task<string> ScrapeAsync(string address) => _http.GetStringAsync($"http://{address}/metrics");

    private Task UntilExportedAsync(string sample) =>
        Wait.UntilAsync(sample, async () => (await ScrapeAsync(_metrics)).Contains(sample, StringComparison.Ordinal));

    private async Task AllowAsync(string rule)
    {
        using var login = LoginFile("admin");
        string[] connection = ["--bootstrap-server", _broker.BootstrapServers, "--command-config", login.Path];
        Assert.Equal(0, (await VerbRun.RunAsync(["acls", .. connection, .. $"--add --allow-principal User:bob {rule}".Split(' ')])).Status);
    }

    private TemporaryFile LoginFile(string user) => new(string.Join('\n', Login(user).Select(entry => $"{entry.Key}={entry.Value}")));

    private Dictionary<string, string> Login(string user) =>
        new()
        {
            ["bootstrap.servers"] = _broker.BootstrapServers,
            ["security.protocol"] = "SASL_PLAINTEXT",
            ["sasl.mechanism"] = "PLAIN",
            ["sasl.jaas.config"] = $"{Module} username=\"{user}\" password=\"p\";",
        };
}
