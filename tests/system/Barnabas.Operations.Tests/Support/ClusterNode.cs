using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Barnabas.Tests.Support;

namespace Barnabas.Operations.Tests.Support;

/// <summary>A node that runs as a process, with its own folder and ports. Changes to <see cref="Settings"/> apply at the next start.</summary>
internal sealed class ClusterNode : IAsyncDisposable
{
    private Process? _process;

    public ClusterNode(int id, string folder)
    {
        Id = id;
        Folder = Directory.CreateDirectory(folder).FullName;
    }

    public int Id { get; }

    public string Folder { get; }

    public int Port { get; } = FreePorts.Next();

    public string Address => $"127.0.0.1:{Port}";

    public string ControllerAddress => $"127.0.0.1:{Port + 1}";

    public Distribution Distribution { get; set; } = Distribution.Barnabas;

    public string StartScript { get; set; } = "kafka-server-start";

    /// <summary>A command that runs the start script, which follows as its arguments.</summary>
    public IReadOnlyList<string> Wrapper { get; set; } = [];

    public Dictionary<string, string> Settings { get; } = [];

    public IReadOnlyList<string> LogDirs => Settings["log.dirs"].Split(',');

    /// <summary>Whether the test has started the node and has not stopped it.</summary>
    public bool IsStarted => _process is not null;

    public int ProcessId => _process!.Id;

    public bool HasCrashed => _process is { HasExited: true };

    public IEnumerable<string> Output => File.Exists(OutputFile) ? File.ReadLines(OutputFile) : [];

    private string OutputFile => Path.Combine(Folder, "output.log");

    public string Disk(string name) => Path.Combine(Folder, name);

    /// <summary>Replaces a disk with an empty one, which is mounted at the same path.</summary>
    public static void Wipe(string directory)
    {
        Directory.Delete(directory, recursive: true);
        Directory.CreateDirectory(directory);
    }

    /// <summary>Writes the settings and returns the path of the file.</summary>
    public string WriteConfig()
    {
        var file = Path.Combine(Folder, "server.properties");
        File.WriteAllLines(file, Settings.Select(setting => $"{setting.Key}={setting.Value}"));
        return file;
    }

    /// <summary>Starts the process without waiting for it.</summary>
    public void Launch()
    {
        Assert.False(IsStarted, $"Node {Id} is already started.");
        string[] arguments = ["sh", "-c", "exec \"$@\" >>\"$0\" 2>&1 </dev/null", OutputFile, .. Wrapper, Distribution.Tool(StartScript), WriteConfig()];
        var start = new ProcessStartInfo("setsid", arguments) { WorkingDirectory = Folder };
        start.Environment["LOG_DIR"] = Folder;
        start.Environment["KAFKA_HEAP_OPTS"] = "-Xmx400M -XX:TieredStopAtLevel=1";
        _process = Process.Start(start);
    }

    public Task StartAsync()
    {
        Launch();
        return WaitUntilServingAsync();
    }

    public Task WaitUntilServingAsync() =>
        Eventually.NoProblemAsync(async () =>
        {
            Assert.False(HasCrashed, $"Node {Id} exited:\n{OutputTail()}");
            return await IsServingAsync() ? null : $"Node {Id} does not serve:\n{OutputTail()}";
        });

    /// <summary>Starts the node, expects it to fail, and returns the last line of its output.</summary>
    public async Task<string> FailToStartAsync()
    {
        Launch();
        await Eventually.TrueAsync(() => HasCrashed, $"Node {Id} did not refuse to start.");
        Assert.NotEqual(0, _process!.ExitCode);
        await KillAsync();
        return Output.Last(line => line.Length > 0);
    }

    public Task KillAsync() => EndAsync("KILL");

    /// <summary>Performs a controlled shutdown.</summary>
    public Task StopAsync() => EndAsync("TERM");

    public async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", "--", $"-{ProcessId}"]);
        await kill.WaitForExitAsync();
    }

    public string OutputTail() => string.Join('\n', Output.TakeLast(15));

    public async ValueTask DisposeAsync() => await KillAsync();

    private async Task EndAsync(string signal)
    {
        if (_process is null)
            return;
        if (!_process.HasExited)
            await SignalAsync(signal);
        using var timeout = new CancellationTokenSource(Command.DefaultTimeout);
        await _process.WaitForExitAsync(timeout.Token);
        _process.Dispose();
        _process = null;
    }

    private async Task<bool> IsServingAsync()
    {
        byte[] apiVersionsV0 = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 255, 255];
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, Port, timeout.Token);
            await socket.SendAsync(apiVersionsV0, timeout.Token);
            return await socket.ReceiveAsync(new byte[4], timeout.Token) > 0;
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
