using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;

namespace Barnabas.Fms.Machinery;

/// <summary>A node, optionally with a Connect worker, in a child process that can be killed and restarted.</summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);
    private const int MaxLines = 20;
    private const string ConsoleLine = "Console: ";

    private readonly FmsContext _world;
    private readonly string _folder;
    private readonly Queue<string> _lastLines = [];
    private readonly int? _consolePort;
    private Process? _process;
    private ChildProcessReaper? _reaper;

    public NodeProcess(FmsContext world, string folder, int port, int? connectPort, int? consolePort = null)
    {
        (_world, _folder, Port, ConnectPort, _consolePort) = (world, folder, port, connectPort, consolePort);
        Connect = connectPort is { } rest ? new ConnectApi(new Uri($"http://localhost:{rest.ToString(CultureInfo.InvariantCulture)}/"), world.Time) : null;
    }

    public int Port { get; }

    public int? ConnectPort { get; }

    public string BootstrapServer => $"localhost:{Port.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>The URL of the web console, or null if it is disabled.</summary>
    public string? Console { get; private set; }

    /// <summary>Its worker's REST API.</summary>
    public ConnectApi? Connect { get; }

    public int ProcessId => _process?.Id ?? 0;

    /// <summary>Starts the node and waits until it and its worker respond.</summary>
    /// <exception cref="FmsException">The node exits or does not respond in time.</exception>
    public async Task StartAsync(CancellationToken stop)
    {
        // Use a separate session, so that Ctrl+C reaches only this process, which then stops the node gracefully.
        var setsid = OperatingSystem.IsWindows() ? null : Commands.Find("setsid");
        var start = new ProcessStartInfo(setsid ?? _world.Launcher)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (setsid is not null)
            start.ArgumentList.Add(_world.Launcher);
        foreach (var argument in Arguments())
            start.ArgumentList.Add(argument);
        start.Environment["LOG_DIR"] = Path.Combine(_folder, "logs");
        var process = Commands.Start(start);
        _process = process;
        _reaper = new ChildProcessReaper("kill", "-9", process.Id.ToString(CultureInfo.InvariantCulture));
        process.OutputDataReceived += (_, line) => CaptureLine(line.Data);
        process.ErrorDataReceived += (_, line) => CaptureLine(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        try
        {
            await Waiting.UntilAsync("the node responds", StartTimeout, _world.Time, () => IsReadyAsync(process, stop), stop);
        }
        catch
        {
            await KillAsync();
            throw;
        }
    }

    /// <summary>Kills the node with SIGKILL.</summary>
    public async Task KillAsync()
    {
        if (_process is { HasExited: false } process)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
        }

        _reaper?.Dispose();
        _reaper = null;
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is { HasExited: false } process && _world.Terminate(process.Id))
        {
            using var limit = new CancellationTokenSource(StopTimeout, _world.Time);
            await process.WaitForExitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await KillAsync();
        _process?.Dispose();
        Connect?.Dispose();
    }

    private IEnumerable<string> Arguments()
    {
        var console = _consolePort is { } port ? $"http://localhost:{port.ToString(CultureInfo.InvariantCulture)}" : "none";
        string[] node =
        [
            "start",
            "--port",
            Port.ToString(CultureInfo.InvariantCulture),
            "--data",
            Path.Combine(_folder, "data"),
            "--console-listener",
            console,
        ];
        return ConnectPort is { } rest ? [.. node, "--connect", "--connect-listener", $"http://localhost:{rest.ToString(CultureInfo.InvariantCulture)}"] : node;
    }

    private async Task<bool> IsReadyAsync(Process process, CancellationToken stop)
    {
        if (process.HasExited)
            throw new FmsException($"the node exited with code {process.ExitCode}: {LastLine()}");
        if (Connect is not null)
            return await Connect.IsReadyAsync(stop);
        try
        {
            using var socket = new TcpClient();
            await socket.ConnectAsync("localhost", Port, stop);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private void CaptureLine(string? line)
    {
        if (string.IsNullOrWhiteSpace(line))
            return;
        // The console falls back to another port if the requested one is in use.
        if (line.StartsWith(ConsoleLine, StringComparison.Ordinal))
            Console = line[ConsoleLine.Length..];
        lock (_lastLines)
        {
            _lastLines.Enqueue(line);
            if (_lastLines.Count > MaxLines)
                _lastLines.Dequeue();
        }
    }

    private string LastLine()
    {
        lock (_lastLines)
            return _lastLines.Count == 0 ? "no output" : _lastLines.Last();
    }
}
