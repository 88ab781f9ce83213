using System.Diagnostics;
using System.Text;
using System.Threading.Channels;

namespace Barnabas.Tests.Support.Processes;

/// <summary>A background process and its captured output lines. Killed on disposal.</summary>
public sealed class PrintingProcess : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private readonly Process _process;
    private readonly StringBuilder _errors = new();
    private readonly Channel<string> _printed = Channel.CreateUnbounded<string>();

    public PrintingProcess(string file, params IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(file)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);
        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) =>
        {
            lock (_errors)
                _errors.AppendLine(line.Data);
        };
        // Always drain the output, so that the process never blocks on the test.
        _process.OutputDataReceived += (_, line) => _ = line.Data is { } text ? _printed.Writer.TryWrite(text) : _printed.Writer.TryComplete();
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
    }

    /// <summary>The output lines consumed so far.</summary>
    public List<string> Lines { get; } = [];

    public Task WriteLineAsync(string command) => _process.StandardInput.WriteLineAsync(command);

    /// <summary>Consumes lines until one matches <paramref name="condition"/>. Fails on timeout or if the process exits first.</summary>
    public async Task WaitForAsync(Predicate<string> condition)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(WaitTimeout);
        try
        {
            await foreach (var line in _printed.Reader.ReadAllAsync(limit.Token))
            {
                Lines.Add(line);
                if (condition(line))
                    return;
            }
        }
        catch (OperationCanceledException) when (!TestContext.Current.CancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"not printed within {WaitTimeout.TotalSeconds} s; {RecentOutput()}");
        }

        Assert.Fail($"the program exited; {RecentOutput()}");
    }

    /// <summary>Waits for the process to exit and returns its exit code.</summary>
    public async Task<int> WaitForExitAsync()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(WaitTimeout);
        await _process.WaitForExitAsync(limit.Token);
        return _process.ExitCode;
    }

    /// <summary>Sends SIGTERM, waits for the process to exit and returns its exit code.</summary>
    public async Task<int> EndAsync()
    {
        using (var kill = Process.Start("kill", [$"{_process.Id}"]))
            await kill.WaitForExitAsync();
        return await WaitForExitAsync();
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        // Until it has exited, it may create files in a directory that the test deletes next.
        _process.WaitForExit(WaitTimeout);
        _process.Dispose();
    }

    private string RecentOutput()
    {
        lock (_errors)
            return $"its last lines:\n{string.Join('\n', Lines.TakeLast(20))}\n"
                + $"{(_errors.Length <= 3000 ? _errors.ToString() : _errors.ToString(_errors.Length - 3000, 3000))}";
    }
}
