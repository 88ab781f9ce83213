using System.Diagnostics;
using System.Runtime.CompilerServices;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.ObjectStores;
using Barnabas.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

[assembly: AssemblyFixture(typeof(Servers))]

namespace Barnabas.Connect.Storage.Tests.Support;

/// <summary>One MinIO and one HDFS for the assembly, each started on first use.</summary>
public sealed class Servers : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-stores-").FullName;
    private readonly System.Collections.Concurrent.ConcurrentDictionary<Launch, Process> _processes = [];
    private readonly Lazy<Task<string[]>> _s3;
    private readonly Lazy<Task<string[]>> _hdfs;
    private MinioServer? _minio;

    public Servers() => (_s3, _hdfs) = (new(StartMinioAsync), new(StartHdfsAsync));

    public static bool IsHdfsInstalled => File.Exists(HdfsScript) && Command.IsInstalled("java");

    private static string HdfsScript => Path.Join(Peers.Folder(), "spark", "bin", "mini-hdfs");

    /// <summary>The connector settings for MinIO.</summary>
    public Task<string[]> S3Async() => _s3.Value;

    /// <summary>The connector settings for HDFS.</summary>
    public Task<string[]> HdfsAsync() => _hdfs.Value;

    /// <summary>Kills the running servers, runs an action, and restarts them on the same data and ports. No other test may run meanwhile.</summary>
    public async Task WhileDownAsync(Func<Task> action)
    {
        var launches = _processes.Keys.ToList();
        await KillAsync();
        try
        {
            await action();
        }
        finally
        {
            await Task.WhenAll(launches.Select(StartAsync).Append(_minio?.StartAsync() ?? Task.CompletedTask));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        if (_minio is not null)
            await _minio.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    internal static async Task<string> FindSparkHomeAsync()
    {
        var spark = await Command.RunAsync(DataTools.Python, ["-c", "import importlib.util as u; print(u.find_spec('pyspark').submodule_search_locations[0])"]);
        return spark.EnsureSuccess().Lines[0];
    }

    internal static IFileStore Open(SinkFlavor flavor, string[] settings) =>
        new StorageConfig(flavor, TaskDriver.Config(settings)).OpenStore(TimeProvider.System, NullLogger.Instance);

    [ModuleInitializer]
    internal static void IsolateAwsSdk() => MinioServer.IsolateAwsSdk();

    private async Task KillAsync()
    {
        if (_minio is not null)
            await _minio.KillAsync();
        foreach (var process in _processes.Values)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        _processes.Clear();
    }

    private async Task<string[]> StartMinioAsync()
    {
        _minio = new(checksRegion: false);
        await _minio.StartAsync();
        return [$"store.url={_minio.Url}", "s3.bucket.name=lake", "aws.access.key.id=testkey", "aws.secret.access.key=testsecret"];
    }

    private async Task<string[]> StartHdfsAsync()
    {
        Assert.SkipUnless(IsHdfsInstalled, "mini-hdfs or Java is not installed");
        var spark = await FindSparkHomeAsync();
        var (rpc, http) = (FreePorts.Next(), FreePorts.Next());
        await StartAsync(
            new Launch(
                "hdfs",
                "mini-hdfs ready",
                ["bash", HdfsScript, "--dir", Path.Join(_directory, "hdfs"), "--rpc-port", $"{rpc}", "--http-port", $"{http}"],
                [$"SPARK_HOME={spark}"]
            )
        );
        return ["store.url=", $"hdfs.url=hdfs://127.0.0.1:{rpc}/base", $"hdfs.http.port={http}"];
    }

    private async Task StartAsync(Launch launch)
    {
        var (name, readyText, command, environment) = launch;
        var log = Path.Join(_directory, name + ".log");
        await File.WriteAllTextAsync(log, "");
        var process = Process.Start("sh", ["-c", "exec env \"$@\" >>\"$0\" 2>&1", log, .. environment, .. command]);
        _processes[launch] = process;
        var start = Stopwatch.GetTimestamp();
        while (await File.ReadAllTextAsync(log) is var output && !output.Contains(readyText, StringComparison.Ordinal))
        {
            Assert.False(process.HasExited || Stopwatch.GetElapsedTime(start) > StartTimeout, $"{name} did not start:\n{output}");
            await Task.Delay(100);
        }
    }

    private sealed record Launch(string Name, string ReadyText, string[] Command, string[] Environment);
}
