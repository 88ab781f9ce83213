using System.Diagnostics;
using System.Globalization;
using System.Runtime.Versioning;
using Barnabas.Tests.Support;

namespace Barnabas.Pipeline.Tests;

/// <summary>The reader's machine: the sample laid out as in an archive, with its own ports and HDFS. Stops every service when disposed.</summary>
[SupportedOSPlatform("linux")]
internal sealed class TutorialMachine : IAsyncDisposable
{
    public static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(6);
    private static readonly TimeSpan TotalTimeout = TimeSpan.FromMinutes(25);
    private const string NewTerminal = "cd samples/pipeline\neval \"$(./pipeline.sh env)\"\n";

    private readonly Dictionary<string, string> _environment = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly string _home;
    private readonly Process _hdfs;
    private readonly Task<string> _hdfsErrors;

    public TutorialMachine()
    {
        var spark = Path.Combine(Peers.Folder(), "spark");
        Assert.SkipUnless(Directory.Exists(spark), $"{spark} is missing: no HDFS and no Kafka source for Spark");
        Assert.SkipUnless(Command.IsInstalled("java") && Command.IsInstalled("pgrep"), "Java or pgrep is not installed");
        Assert.SkipUnless(Directory.Exists("/usr/lib/postgresql") || Command.IsInstalled("initdb"), "PostgreSQL is not installed");
        var sensors = Peers.Sensors();
        _environment["PATH"] = string.Join(
            ':',
            Path.GetDirectoryName(DataTools.Python),
            Path.GetDirectoryName(DataTools.Server("mongod")),
            Environment.GetEnvironmentVariable("PATH")
        );

        // PostgreSQL runs as another user if the tests run as root.
        _home = Directory.CreateTempSubdirectory("barnabas-pipeline-").FullName;
        File.SetUnixFileMode(_home, File.GetUnixFileMode(_home) | UnixFileMode.OtherExecute);
        InstallDistribution();
        var sample = Directory.CreateDirectory(Path.Combine(_home, "samples", "pipeline")).FullName;
        foreach (var file in Directory.EnumerateFiles(Tutorial.SampleDirectory))
            File.Copy(file, Path.Combine(sample, Path.GetFileName(file)));
        Directory.CreateSymbolicLink(Path.Combine(sample, "nab"), sensors);

        _environment["PIPELINE_BROKER_PORT"] = FreePorts.NextLocalCluster().ToString(CultureInfo.InvariantCulture);
        foreach (var name in (string[])["CONSOLE", "SIMULATOR", "POSTGRES", "MONGODB", "SPARK", "SPARK_UI"])
            _environment[$"PIPELINE_{name}_PORT"] = NextPort(pairs: name is "SPARK_UI" ? 2 : 1);
        var rpcPort = NextPort(pairs: 1);
        HdfsAddress = $"hdfs://127.0.0.1:{rpcPort}/sensors";
        _environment["WEBHDFS_PORT"] = NextPort(pairs: 1);
        _environment["PIPELINE_DIR"] = StateDirectory;
        _environment["SPARK_PEER"] = spark;
        _environment["JAVA_TOOL_OPTIONS"] =
            "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote";
        _environment["IPYTHONDIR"] = _environment["JUPYTER_RUNTIME_DIR"] = _environment["MPLCONFIGDIR"] = Path.Combine(_home, "jupyter");
        // The live plot must have readings however slow the machine is.
        _environment["LIVE_MINUTES"] = "60";
        // PySpark converts timestamps through local time, which UTC would hide.
        _environment["TZ"] = "Asia/Seoul";

        string[] arguments = ["--dir", Path.Combine(_home, "hdfs"), "--rpc-port", rpcPort, "--http-port", _environment["WEBHDFS_PORT"]];
        var start = new ProcessStartInfo(Path.Combine(spark, "bin", "mini-hdfs"), arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["PATH"] = _environment["PATH"];
        _hdfs = Process.Start(start)!;
        _hdfsErrors = _hdfs.StandardError.ReadToEndAsync();
    }

    public string HdfsAddress { get; }

    public string StateDirectory => Path.Combine(_home, "state");

    public string PostgresConnectionString =>
        $"Host=127.0.0.1;Port={_environment["PIPELINE_POSTGRES_PORT"]};Username=postgres;Passfile={StateDirectory}/credentials/pgpass;Pooling=false";

    public async Task WaitForHdfsAsync()
    {
        using var timeout = new CancellationTokenSource(StepTimeout);
        while (await _hdfs.StandardOutput.ReadLineAsync(timeout.Token) is { } line)
            if (line.StartsWith("mini-hdfs ready", StringComparison.Ordinal))
                return;
        Assert.Fail("HDFS failed to start: " + await _hdfsErrors);
    }

    /// <summary>Runs commands in the distribution's root directory, and fails the test if one of them fails.</summary>
    public Task<CommandResult> RunInHomeAsync(string commands)
    {
        // xUnit's timeout would abandon the test without stopping the services.
        Assert.True(_clock.Elapsed < TotalTimeout, $"The tutorial did not finish within {TotalTimeout}.");
        return ExecuteAsync(commands);
    }

    /// <summary>Runs commands in a new terminal that is set up as the tutorial describes.</summary>
    public Task<CommandResult> RunAsync(string commands) => RunInHomeAsync(NewTerminal + commands);

    public async ValueTask DisposeAsync()
    {
        try
        {
            var log = Path.Combine(StateDirectory, "logs", "driver.log");
            if (File.Exists(log))
                TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', File.ReadLines(log).TakeLast(30)));
            await ExecuteAsync(NewTerminal + "./pipeline.sh stop");
        }
        finally
        {
            _hdfs.Kill();
            await _hdfs.WaitForExitAsync();
            _hdfs.Dispose();
            Directory.Delete(_home, recursive: true);
        }
    }

    private async Task<CommandResult> ExecuteAsync(string commands)
    {
        TestContext.Current.TestOutputHelper?.WriteLine($"{_clock.Elapsed.TotalSeconds:0} s: {commands.Replace(NewTerminal, "", StringComparison.Ordinal)}");
        var script = $"cd \"$1\"\n. \"$SPARK_PEER/env.sh\"\n{commands}";
        var result = await Command.RunAsync("bash", ["-e", "-o", "pipefail", "-c", script, "bash", _home], null, _environment, StepTimeout);
        return result.EnsureSuccess();
    }

    // A package is copied, because "barnabas stop s1" in another test stops every node of that name that runs from the same distribution.
    private void InstallDistribution()
    {
        var source = Distribution.Barnabas.Home;
        if (!Directory.Exists(Path.Combine(source, "libexec")))
        {
            Directory.CreateSymbolicLink(Path.Combine(_home, "bin"), Path.Combine(source, "bin"));
            return;
        }

        using var copy = Process.Start("cp", ["-a", Path.Combine(source, "bin"), Path.Combine(source, "config"), Path.Combine(source, "libexec"), _home]);
        copy.WaitForExit();
        Assert.Equal(0, copy.ExitCode);
    }

    private static string NextPort(int pairs) => FreePorts.Next(pairs).ToString(CultureInfo.InvariantCulture);
}
