using System.Diagnostics;
using System.Net.Sockets;
using Barnabas.Cli.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Processes whose standard output and standard error share a pipe that is never read.</summary>
public sealed class StalledOutputTests(BrokerFixture broker) : IClassFixture<BrokerFixture>, IDisposable
{
    // A non-blocking write fills the pipe, whatever its size.
    private const string Fill = "dd if=/dev/zero of=/proc/self/fd/1 oflag=nonblock bs=4096 2> /dev/null";

    private readonly string _folder = Directory.CreateTempSubdirectory("barnabas-stalled-").FullName;
    private Process? _process;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [LongScenarioData(true)]
    public async Task A_node_exits_and_completes_its_log_file(bool fails)
    {
        var port = FreePorts.Next();
        var file = Write(
            "process.roles=broker,controller",
            "node.id=1",
            "controller.quorum.voters=1@localhost:1",
            $"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://localhost:0",
            "controller.listener.names=CONTROLLER",
            $"log.dirs={_folder}/data",
            $"barnabas.format.empty.directories={!fails}"
        );
        Start(Fill, "kafka-server-start", file);
        if (!fails)
        {
            await Wait.UntilAsync(() => Record.Exception(() => new TcpClient("127.0.0.1", port).Dispose()) is null);
            await TerminateAsync();
        }

        await _process!.WaitForExitAsync(Token);

        Assert.Equal(fails ? 1 : 0, _process.ExitCode);
        var log = await File.ReadAllTextAsync(Path.Combine(_folder, "server.log"), Token);
        // The port opens just before startup ends, so the signal can stop a node that is starting or one that has started.
        Assert.Matches(fails ? "Node 1 failed" : "Node 1 (has stopped cleanly|stopped: shutdown was requested)", log);
    }

    [Fact]
    public async Task A_Connect_worker_exits()
    {
        var rest = $"http://127.0.0.1:{FreePorts.Next()}";
        var file = Write(
            $"bootstrap.servers={broker.Servers}",
            "key.converter=StringConverter",
            "value.converter=StringConverter",
            $"listeners={rest}",
            $"offset.storage.file.filename={_folder}/offsets"
        );
        Start(Fill, "connect-standalone", file);
        using var http = new HttpClient();
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => http.GetStringAsync($"{rest}/connectors", Token)) is null);

        await TerminateAsync();

        Assert.Equal(0, _process!.ExitCode);
    }

    [Theory]
    [InlineData("kafka-console-consumer")]
    [LongScenarioData("kafka-console-share-consumer")]
    public async Task A_console_consumer_exits_and_its_group_resumes_at_a_record_that_was_not_written(string tool)
    {
        var lines = Enumerable.Range(0, 300).Select(number => $"{number}".PadRight(9_999)).ToList();
        Assert.Equal(0, (await broker.RunWithAsync(string.Join('\n', lines), "kafka-console-producer", "--topic", tool)).Status);
        string[] earliest = ["--alter", "--entity-type", "groups", "--entity-name", tool, "--add-config", "share.auto.offset.reset=earliest"];
        Assert.Equal(0, (await broker.RunAsync("kafka-configs", earliest)).Status);
        string[] options = ["--topic", tool, "--group", tool, .. tool == "kafka-console-consumer" ? ["--from-beginning"] : (string[])[]];
        Start("true", [tool, "--bootstrap-server", broker.Servers, .. options]);
        // The rest of the fetch does not fit in the pipe.
        var written = (await _process!.StandardOutput.ReadLineAsync(Token)) + "\n";

        await TerminateAsync();

        written += await _process.StandardOutput.ReadToEndAsync(Token);
        var next = (await broker.RunAsync(tool, [.. options, "--max-messages", "1"])).Out.TrimEnd('\n');
        Assert.InRange(lines.IndexOf(next), 0, written.Split('\n').Count(lines.Contains));
    }

    public void Dispose()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private string Write(params string[] lines)
    {
        var file = Path.Combine(_folder, "process.properties");
        File.WriteAllLines(file, lines);
        return file;
    }

    private void Start(string prologue, params string[] arguments)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test needs Linux");
        var start = new ProcessStartInfo("sh", ["-c", $"{prologue}; exec \"$@\" 2>&1", "sh", Path.Combine(AppContext.BaseDirectory, "barnabas"), .. arguments])
        {
            Environment = { ["LOG_DIR"] = _folder, ["BARNABAS_HOME"] = _folder },
            RedirectStandardOutput = true,
        };
        _process = Process.Start(start)!;
    }

    private async Task TerminateAsync()
    {
        using (var kill = Process.Start("sh", ["-c", $"kill -TERM {_process!.Id}"]))
            await kill.WaitForExitAsync(Token);
        await _process.WaitForExitAsync(Token);
    }
}
