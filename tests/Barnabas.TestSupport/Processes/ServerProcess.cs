using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Barnabas.Protocol;

namespace Barnabas.Tests.Support.Processes;

/// <summary>A node process started with a distribution's scripts, with a dedicated directory and ports. Killed on disposal.</summary>
public sealed class ServerProcess : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);
    private readonly Process process;

    private ServerProcess(Process process, DataFolder folder)
    {
        this.process = process;
        Folder = folder;
    }

    public DataFolder Folder { get; }

    public string Bootstrap => $"localhost:{Folder.Port}";

    /// <summary>Starts <paramref name="distribution"/> on <paramref name="folder"/>, formatting it when it is new, and waits for its first reply.</summary>
    public static async Task<ServerProcess> StartAsync(Distribution distribution, DataFolder folder, IReadOnlyDictionary<string, string>? environment = null)
    {
        if (!folder.IsFormatted)
        {
            var id = Uuid.Random(Random.Shared).ToString();
            (await distribution.RunAsync("kafka-storage", "format", "--standalone", "-t", id, "-c", folder.Properties)).EnsureSuccess();
        }
        return await LaunchAsync(distribution, "kafka-server-start", folder, environment);
    }

    /// <summary>Runs a start script on the folder's properties file without formatting, and waits for its first reply.</summary>
    public static async Task<ServerProcess> LaunchAsync(
        Distribution distribution,
        string script,
        DataFolder folder,
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        var start = new ProcessStartInfo("setsid")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var argument in (string[])["sh", "-c", "exec \"$0\" \"$1\" >>\"$2\" 2>&1", distribution.Tool(script), folder.Properties, folder.Log])
            start.ArgumentList.Add(argument);
        start.Environment["LOG_DIR"] = folder.Path;
        foreach (var (key, value) in environment ?? new Dictionary<string, string>())
            start.Environment[key] = value;
        var server = new ServerProcess(Process.Start(start)!, folder);
        try
        {
            await server.WaitForFirstReplyAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>kill -9 of the node and its launcher.</summary>
    public async Task KillAsync()
    {
        if (process.HasExited)
            return;
        await SignalAsync("KILL");
        await process.WaitForExitAsync();
    }

    /// <summary>Sends SIGTERM and waits for the node to exit.</summary>
    public async Task<TimeSpan> StopAsync()
    {
        var begin = Stopwatch.GetTimestamp();
        await SignalAsync("TERM");
        using var limit = new CancellationTokenSource(StartTimeout);
        await process.WaitForExitAsync(limit.Token);
        return Stopwatch.GetElapsedTime(begin);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        process.Dispose();
    }

    /// <summary>Sends a signal to the node and its launcher.</summary>
    public async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", "--", $"-{process.Id}"]);
        await kill.WaitForExitAsync();
    }

    private async Task WaitForFirstReplyAsync()
    {
        var begin = Stopwatch.GetTimestamp();
        while (!await RespondsAsync())
        {
            Assert.False(process.HasExited, $"the node exited with code {(process.HasExited ? process.ExitCode : 0)}:\n{Folder.LogTail()}");
            Assert.True(Stopwatch.GetElapsedTime(begin) < StartTimeout, $"the node did not respond within {StartTimeout.TotalSeconds} s:\n{Folder.LogTail()}");
            await Task.Delay(TimeSpan.FromMilliseconds(25));
        }
    }

    private async Task<bool> RespondsAsync()
    {
        // ApiVersions v0, correlation id 1, no client id.
        byte[] request = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 255, 255];
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, Folder.Port, limit.Token);
            await socket.SendAsync(request, limit.Token);
            var length = new byte[4];
            return await socket.ReceiveAsync(length, limit.Token) == 4 && BinaryPrimitives.ReadInt32BigEndian(length) > 0;
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
