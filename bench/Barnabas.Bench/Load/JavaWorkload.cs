using System.Diagnostics;
using System.Globalization;

namespace Barnabas.Bench.Load;

/// <summary>A running <c>Clients/Workloads.java</c>, which applies its load continuously. Disposing kills it.</summary>
internal sealed class JavaWorkload : IDisposable
{
    private const string CountPrefix = "operations ";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly Process _process;
    private readonly Task<string> _errors;

    public JavaWorkload(BenchOptions options, IReadOnlyList<string> arguments)
    {
        var libraries = Path.Combine(options.Peers, "kafka", "libs", "*");
        var source = Path.Combine(AppContext.BaseDirectory, "Clients", "Workloads.java");
        // The serial collector has no background threads, which leaves more CPU time to the broker.
        var start = new ProcessStartInfo("java", ["-XX:+UseSerialGC", "-Xms1G", "-Xmx2G", "-cp", libraries, source, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _process = Process.Start(start) ?? throw new BenchException("failed to start java");
        _errors = _process.StandardError.ReadToEndAsync();
    }

    /// <summary>Waits until more than <paramref name="count"/> operations have completed, and returns their number.</summary>
    public async Task<long> AwaitMoreThanAsync(long count, CancellationToken cancellationToken)
    {
        var begin = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(begin) < Timeout)
        {
            var current = await CountAsync(cancellationToken);
            if (current > count)
                return current;
            await Task.Delay(50, cancellationToken);
        }
        throw new BenchException($"the workload completed no operation within {Timeout.TotalSeconds} s");
    }

    /// <summary>Stops the load and waits for the program to verify its result.</summary>
    public async Task StopAndVerifyAsync(CancellationToken cancellationToken)
    {
        _process.StandardInput.Close();
        await _process.StandardOutput.ReadToEndAsync(cancellationToken).WaitAsync(Timeout, cancellationToken);
        await _process.WaitForExitAsync(cancellationToken);
        if (_process.ExitCode != 0)
            throw await DescribeExitAsync();
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
    }

    private async Task<long> CountAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _process.StandardInput.WriteLineAsync();
        }
        catch (IOException)
        {
            throw await DescribeExitAsync();
        }

        // The client library logs to standard output too.
        while (await _process.StandardOutput.ReadLineAsync(cancellationToken).AsTask().WaitAsync(Timeout, cancellationToken) is { } line)
        {
            if (line.StartsWith(CountPrefix, StringComparison.Ordinal))
                return long.Parse(line[CountPrefix.Length..], CultureInfo.InvariantCulture);
        }
        throw await DescribeExitAsync();
    }

    private async Task<BenchException> DescribeExitAsync() =>
        new($"the workload failed: {string.Join(" | ", (await _errors).TrimEnd().Split('\n').TakeLast(3))}");
}
