using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Barnabas.Cli.Tests.Support;
using Barnabas.Testing;
using Barnabas.Tests.Support;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Barnabas.Cli.Tests.Server;

/// <summary>A plugin in a real process that was started with inline socket completions, as <c>bin/barnabas</c> starts a broker.</summary>
public sealed class WorkerProcessTests : IAsyncDisposable
{
    // Each task starts a foreground thread that never ends and one on which a cancellation callback throws.
    // It then waits for a byte from the test, reports the thread on which it continues, and blocks that thread permanently.
    private const string Plugin = """
        using System;
        using System.Collections.Generic;
        using System.Linq;
        using System.Net.Sockets;
        using System.Threading;
        using System.Threading.Tasks;
        using Barnabas.Connect.Config;
        using Barnabas.Connect.Records;
        using Barnabas.Connect.Sdk;
        using Configs = System.Collections.Generic.IReadOnlyDictionary<string, string>;

        public sealed class BlockingConnector : SourceConnector
        {
            private Configs _configs;
            public override string Version => "1";
            public override ConfigDef Config { get; } = new();
            public override ConnectTask NewTask() => new BlockingTask();
            public override Task StartAsync(ConnectorContext context, Configs configs, CancellationToken token) => Task.FromResult(_configs = configs);
            public override IReadOnlyList<Configs> TaskConfigs(int maxTasks) => [.. Enumerable.Repeat(_configs, maxTasks)];
        }

        public sealed class BlockingTask : SourceTask
        {
            private readonly TcpClient _client = new();

            public override Task StartAsync(SourceTaskContext context, Configs configs, CancellationToken token)
            {
                context.Metrics.CreateCounter<int>("starts").Add(1);
                new Thread(() => new ManualResetEventSlim().Wait()).Start();
                var cancellation = new CancellationTokenSource();
                cancellation.Token.Register(() => throw new InvalidOperationException());
                var failing = new Thread(cancellation.Cancel);
                failing.Start();
                failing.Join();
                return _client.ConnectAsync("127.0.0.1", int.Parse(configs["port"]));
            }

            public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken token)
            {
                var blocking = BlockAsync(_client.GetStream());
                _client.GetStream().Write("ready\n"u8);
                await blocking;
                return [];
            }

            private static async Task BlockAsync(NetworkStream stream)
            {
                await stream.ReadAsync(new byte[1]).ConfigureAwait(false);
                stream.Write(System.Text.Encoding.UTF8.GetBytes($"{Thread.CurrentThread.Name}\n"));
                new ManualResetEventSlim().Wait();
            }
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-worker-").FullName;
    private readonly string _rest = $"http://127.0.0.1:{FreePorts.Next()}";
    private readonly string _metrics = $"127.0.0.1:{FreePorts.Next()}";
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(2));
    private readonly HttpClient _http = new();
    private readonly TcpListener _tasks = new(IPAddress.Loopback, 0);
    private readonly List<TcpClient> _connections = [];
    private Process? _process;

    [Fact]
    public async Task Start_with_connect_serves_produce_requests_and_metrics_while_tasks_block_after_a_socket_read()
    {
        var port = FreePorts.Next();
        Start(
            "start",
            "--connect",
            "--host",
            "127.0.0.1",
            "--port",
            $"{port}",
            "--data",
            Path.Combine(_folder, "data"),
            "--plugin-path",
            CompilePlugin(),
            "--connect-listener",
            _rest,
            "--console-listener",
            "none",
            "--override",
            $"barnabas.metrics.listener={_metrics}"
        );
        await BlockTasksAsync(count: 8);
        string[] topic = ["--bootstrap-server", $"127.0.0.1:{port}", "--topic", "served"];
        Assert.Equal(0, (await VerbRun.RunWithAsync("a\nb\nc\n", ["kafka-console-producer", .. topic])).Status);
        var metrics = await _http.GetStringAsync($"http://{_metrics}/metrics", _timeout.Token);
        Assert.Contains("""messagesin_total{topic="served"} 3""", metrics, StringComparison.Ordinal);
        Assert.Contains("""kafka_connect_plugins_starts_total{connector="c",task="7"} 1""", metrics, StringComparison.Ordinal);

        var invalid = new Dictionary<string, string> { ["connector.class"] = "BlockingConnector", ["port"] = "invalid" };
        (await _http.PutAsJsonAsync($"{_rest}/connectors/failing/config", invalid, _timeout.Token)).EnsureSuccessStatusCode();
        await UntilExportedAsync("""kafka_connect_worker_connector_failed_task_count{connector="failing"} 1""");
    }

    [Fact]
    public async Task A_standalone_worker_drops_the_metrics_of_an_abandoned_task_and_exits_despite_blocked_task_threads()
    {
        await using var broker = await TestBroker.StartAsync();
        var file = Path.Combine(_folder, "worker.properties");
        await File.WriteAllLinesAsync(
            file,
            [
                $"bootstrap.servers={broker.BootstrapServers}",
                "key.converter=StringConverter",
                "value.converter=StringConverter",
                $"listeners={_rest}",
                $"offset.storage.file.filename={_folder}/offsets",
                $"plugin.path={CompilePlugin()}",
                $"barnabas.metrics.listener={_metrics}",
                "task.shutdown.graceful.timeout.ms=100",
            ]
        );
        Start("connect-standalone", file);
        await BlockTasksAsync(count: 1);
        Assert.True(await HasSeriesAsync());
        await UntilExportedAsync("""kafka_connect_worker_connector_running_task_count{connector="c"} 1""");
        (await _http.DeleteAsync($"{_rest}/connectors/c", _timeout.Token)).EnsureSuccessStatusCode();
        while (await HasSeriesAsync())
            await Task.Delay(20, _timeout.Token);
        using (var kill = Process.Start("sh", ["-c", $"kill -TERM {_process!.Id}"]))
            await kill.WaitForExitAsync(_timeout.Token);
        await _process.WaitForExitAsync(_timeout.Token);
        Assert.Equal(0, _process.ExitCode);
        Assert.Contains("Unhandled System.InvalidOperationException", await File.ReadAllTextAsync($"{_folder}/connect.log"), StringComparison.Ordinal);

        async Task<bool> HasSeriesAsync() =>
            (await _http.GetStringAsync($"http://{_metrics}/metrics", _timeout.Token)).Contains("""{connector="c",task="0"} 1""", StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        _connections.ForEach(connection => connection.Dispose());
        _tasks.Dispose();
        _http.Dispose();
        _timeout.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task UntilExportedAsync(string sample)
    {
        while (!(await _http.GetStringAsync($"http://{_metrics}/metrics", _timeout.Token)).Contains(sample, StringComparison.Ordinal))
            await Task.Delay(20, _timeout.Token);
    }

    private string CompilePlugin()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "plugins")).FullName;
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path));
        var result = CSharpCompilation
            .Create("Blocking", [CSharpSyntaxTree.ParseText(Plugin)], references, new(OutputKind.DynamicallyLinkedLibrary))
            .Emit(Path.Combine(folder, "Blocking.dll"));
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return folder;
    }

    private void Start(params string[] arguments)
    {
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "barnabas"), arguments)
        {
            Environment =
            {
                ["DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS"] = "1",
                ["LOG_DIR"] = _folder,
                ["BARNABAS_HOME"] = _folder,
            },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _process = Process.Start(start)!;
        _process.BeginOutputReadLine();
    }

    private async Task BlockTasksAsync(int count)
    {
        _tasks.Start();
        while (!await IsHealthyAsync())
        {
            if (_process!.HasExited)
                Assert.Fail(await _process.StandardError.ReadToEndAsync());
            await Task.Delay(50, _timeout.Token);
        }

        var config = new Dictionary<string, string>
        {
            ["connector.class"] = "BlockingConnector",
            ["tasks.max"] = $"{count}",
            ["port"] = $"{((IPEndPoint)_tasks.LocalEndpoint).Port}",
        };
        (await _http.PutAsJsonAsync($"{_rest}/connectors/c/config", config, _timeout.Token)).EnsureSuccessStatusCode();
        while (_connections.Count < count)
        {
            _connections.Add(await _tasks.AcceptTcpClientAsync(_timeout.Token));
            using var reader = new StreamReader(_connections[^1].GetStream(), leaveOpen: true);
            Assert.Equal("ready", await reader.ReadLineAsync(_timeout.Token));
            await reader.BaseStream.WriteAsync(new byte[1], _timeout.Token);
            Assert.Equal(".NET TP Worker", await reader.ReadLineAsync(_timeout.Token));
        }
    }

    private async Task<bool> IsHealthyAsync()
    {
        try
        {
            using var response = await _http.GetAsync($"{_rest}/health", _timeout.Token);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            // The worker does not listen yet.
            return false;
        }
    }
}
