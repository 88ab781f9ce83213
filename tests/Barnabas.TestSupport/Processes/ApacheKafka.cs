using System.Diagnostics;

namespace Barnabas.Tests.Support.Processes;

/// <summary>Runs Apache Kafka's tools and server on files that a test provides. For a node with a new directory, use <see cref="ServerProcess"/>.</summary>
public static class ApacheKafka
{
    private const string HeapOptions = "-Xmx512m -XX:TieredStopAtLevel=1";
    private static readonly TimeSpan ProcessTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Skips the calling test if Apache Kafka is missing, or if the test needs the Java compiler and that is missing.</summary>
    public static void Require(bool compiler = false)
    {
        Assert.SkipUnless(Directory.Exists(PathOf("libs")), "BARNABAS_PEERS does not point to a directory with kafka/libs (Apache Kafka's jars)");
        Assert.SkipWhen(compiler && !Command.IsInstalled("javac"), "javac is not installed (Debian package openjdk-17-jdk-headless)");
    }

    /// <summary>Runs a tool and returns its standard output followed by its standard error. Ignores the exit code.</summary>
    public static async Task<string> ToolAsync(string mainClass, params string[] arguments)
    {
        var environment = new Dictionary<string, string> { ["KAFKA_HEAP_OPTS"] = HeapOptions };
        var result = await Command.RunAsync("bash", [PathOf("run.sh"), mainClass, .. arguments], environment: environment, timeout: ProcessTimeout);
        return result.Output + result.Error;
    }

    /// <summary>Runs a class or source file with Kafka's jars on the class path, asserts that it succeeds, and returns its standard output.</summary>
    public static async Task<string> JavaAsync(params string[] arguments)
    {
        var result = await Command.RunAsync("java", ["-XX:TieredStopAtLevel=1", "-Xmx256m", "-cp", PathOf("libs/*"), .. arguments], timeout: ProcessTimeout);
        return result.EnsureSuccess().Output;
    }

    /// <summary>Runs kafka-dump-log and fails if it reports any problem.</summary>
    public static async Task<string> DumpAsync(IEnumerable<string> files, string option)
    {
        var output = await JavaAsync("org.apache.kafka.tools.DumpLogSegments", option, "--files", string.Join(',', files));
        foreach (var problem in new[] { "mismatch", "Mismatches in", "Non-consecutive", "out of order", "Exception", "Could not", "isvalid: false" })
            Assert.False(output.Contains(problem, StringComparison.OrdinalIgnoreCase), output);
        return output;
    }

    /// <summary>Starts a server, runs the callback and stops the server. The callback's first request waits for startup.</summary>
    public static Task ServeAsync(string propertiesFile, Func<Task> whileItRuns) =>
        RunServerAsync([PathOf("run.sh"), "kafka.Kafka", propertiesFile], kill: false, whileItRuns);

    /// <summary>Starts a node on a directory, formatting it if it is new, runs the callback and stops the node.</summary>
    /// <param name="directory">The parent directory of <c>logs</c>.</param>
    /// <param name="settings">Additional lines for server.properties.</param>
    /// <param name="kill">Whether to stop the node with SIGKILL instead of SIGTERM.</param>
    /// <param name="whileItRuns">Receives the bootstrap address. Its first request waits for startup.</param>
    public static Task ServeDirectoryAsync(string directory, string[] settings, bool kill, Func<string, Task> whileItRuns)
    {
        var port = FreePorts.Next();
        return RunServerAsync([PathOf("start.sh"), directory, $"{port}", .. settings], kill, () => whileItRuns($"localhost:{port}"));
    }

    private static string PathOf(string name) => Path.Combine(Distribution.ApacheKafka().Home, name);

    private static async Task RunServerAsync(string[] command, bool kill, Func<Task> whileItRuns)
    {
        var start = new ProcessStartInfo("bash", command) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["KAFKA_HEAP_OPTS"] = HeapOptions;
        using var process = Process.Start(start)!;
        var output = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        var exited = process.WaitForExitAsync();
        try
        {
            var work = whileItRuns();
            Assert.True(await Task.WhenAny(work, exited) == work, "Apache Kafka exited");
            await work;
            await Command.RunAsync("kill", [kill ? "-KILL" : "-TERM", $"{process.Id}"]);
            await exited.WaitAsync(ProcessTimeout);
        }
        catch (Exception error)
        {
            process.Kill(entireProcessTree: true);
            var lines = string.Concat(await output.WaitAsync(ProcessTimeout)).Split('\n');
            throw new InvalidOperationException($"Apache Kafka's last output:\n{string.Join('\n', lines.TakeLast(40))}", error);
        }
    }
}
