using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;

namespace Barnabas.Shop.Tests;

/// <summary>A program that a test kills and starts again. Collects the output of all its runs. Killed on disposal.</summary>
internal sealed class KillableProcess(ProcessStartInfo start) : IAsyncDisposable
{
    private Process? _process;

    public ConcurrentQueue<string> Output { get; } = [];

    public int Id => _process!.Id;

    public bool IsRunning => _process is { HasExited: false };

    public string Tail => $"{Path.GetFileName(start.FileName)}:\n{string.Join('\n', Output.TakeLast(40))}";

    /// <summary>Describes one of the sample's programs, in the configuration that the tests were built in.</summary>
    public static ProcessStartInfo OfSample(string project, params string[] arguments)
    {
        var configuration = typeof(KillableProcess).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        var directory = Path.Combine(Repository.Root, "samples", "shop", project);
        return new(Path.Combine(directory, "bin", configuration, "net11.0", project), arguments) { WorkingDirectory = directory };
    }

    public void Start()
    {
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        _process?.Dispose();
        _process = Process.Start(start)!;
        _process.OutputDataReceived += Collect;
        _process.ErrorDataReceived += Collect;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Sends SIGKILL to the process and its descendants.</summary>
    public async Task KillAsync()
    {
        if (_process is null)
            return;
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
    }

    /// <summary>Sends a signal to the process alone, and waits until it has exited.</summary>
    public async Task SignalAsync(string signal)
    {
        (await Command.RunAsync("kill", [$"-{signal}", $"{Id}"])).EnsureSuccess();
        while (IsRunning)
            await Task.Delay(TimeSpan.FromMilliseconds(20));
    }

    public async ValueTask DisposeAsync()
    {
        if (IsRunning)
            await KillAsync();
        _process?.Dispose();
    }

    private void Collect(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not null)
            Output.Enqueue(line.Data);
    }
}
