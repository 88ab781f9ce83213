using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor.Workloads;

/// <summary>
/// ExternalCommandSpec: runs a program that reads its workload from standard input and reports JSON lines. The agent must allow it explicitly.
/// </summary>
internal sealed class ExternalCommand : Workload
{
    public const string OptIn = "--allow-external-commands";

    private readonly List<string> _command;
    private readonly JsonNode? _workload;
    private readonly TimeSpan _shutdownGracePeriod;
    private volatile string? _reportedError;

    public ExternalCommand(FieldReader spec)
    {
        Nodes = [spec.Text("commandNode")];
        _command = spec.Texts("command");
        _workload = spec.Node("workload");
        _shutdownGracePeriod = TimeSpan.FromMilliseconds(spec.Int("shutdownGracePeriodMs", 5000, min: 0));
        spec.Require(_command.Count > 0, "command is required");
    }

    public override async Task RunAsync(WorkerContext context, CancellationToken stop)
    {
        if (!context.AllowsExternalCommands)
            throw new InvalidOperationException($"ExternalCommandSpec is disabled, because it lets any caller run programs. Start the agent with {OptIn}.");
        var start = new ProcessStartInfo(_command[0], _command.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var abandon = new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.Time);
        var streams = Task.WhenAll(
            WriteWorkloadAsync(process, context.TaskId, abandon.Token),
            ReadLinesAsync(process.StandardOutput, line => Handle(context, line, abort), abandon.Token),
            ReadLinesAsync(process.StandardError, line => TrogdorLogMessages.CommandOutput(context.Logger, context.TaskId, "stderr", line), abandon.Token)
        );
        await process.WaitForExitAsync(abort.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var hasExited = process.HasExited;
        if (!hasExited)
            await TerminateAsync(process, context.Time);
        // A child of the program may keep the pipes open.
        abandon.CancelAfter(TimeSpan.FromSeconds(1));
        try
        {
            await streams;
        }
        catch (OperationCanceledException) when (abandon.IsCancellationRequested)
        {
            TrogdorLogMessages.OperationFailed(context.Logger, context.TaskId, "read all output", "A child of the command is still running.");
        }

        if (_reportedError is { } error)
            throw new InvalidOperationException(error);
        if (hasExited && process.ExitCode != 0)
            throw new InvalidOperationException($"exited with return code {process.ExitCode}");
    }

    private static async Task ReadLinesAsync(StreamReader stream, Action<string> handle, CancellationToken abandon)
    {
        while (await stream.ReadLineAsync(abandon) is { } line)
            handle(line);
    }

    private async Task WriteWorkloadAsync(Process process, string taskId, CancellationToken abandon)
    {
        try
        {
            var message = TrogdorJson.Format(new JsonObject { ["id"] = taskId, ["workload"] = _workload?.DeepClone() });
            await process.StandardInput.BaseStream.WriteAsync(Encoding.UTF8.GetBytes(message + "\n"), abandon);
            await process.StandardInput.BaseStream.FlushAsync(abandon);
        }
        catch (IOException)
        {
            // The program does not read its input. Its exit code decides the result.
        }
    }

    private void Handle(WorkerContext context, string line, CancellationTokenSource abort)
    {
        JsonObject message;
        try
        {
            message = TrogdorJson.Parse(Encoding.UTF8.GetBytes(line), "The line");
        }
        catch (TrogdorException)
        {
            message = new JsonObject { ["log"] = line };
        }

        if (message["status"] is { } status && TrogdorJson.Format(status) is var json)
            Report(() => JsonNode.Parse(json));
        if (message["log"] is { } log)
            TrogdorLogMessages.CommandOutput(context.Logger, context.TaskId, "stdout", log.ToString());
        if (message["error"] is { } error)
        {
            _reportedError ??= error.ToString();
            abort.Cancel();
        }
    }

    private async Task TerminateAsync(Process process, TimeProvider time)
    {
        using var grace = new CancellationTokenSource(_shutdownGracePeriod, time);
        if (!OperatingSystem.IsWindows() && process.Signal(PosixSignal.SIGTERM))
            await process.WaitForExitAsync(grace.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync(CancellationToken.None);
    }
}
