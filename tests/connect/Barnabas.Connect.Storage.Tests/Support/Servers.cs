using System.Diagnostics;
using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Amazon.S3;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.ObjectStores;
using Barnabas.Tests.Support;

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
            await Task.WhenAll(launches.Select(StartAsync));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(_directory, recursive: true);
    }

    internal static async Task<string> FindSparkHomeAsync()
    {
        var spark = await Command.RunAsync(DataTools.Python, ["-c", "import importlib.util as u; print(u.find_spec('pyspark').submodule_search_locations[0])"]);
        return spark.EnsureSuccess().Lines[0];
    }

    internal static IFileStore Open(SinkFlavor flavor, string[] settings) =>
        new StorageConfig(flavor, TaskDriver.Config(settings)).OpenStore(TimeProvider.System);

    // Inherited by the worker processes. The SDK must find dummy credentials and never query the instance metadata service.
    [ModuleInitializer]
    internal static void IsolateAwsSdk()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_ACCESS_KEY_ID", "testkey");
        Environment.SetEnvironmentVariable("AWS_SECRET_ACCESS_KEY", "testsecret");
        Environment.SetEnvironmentVariable("AWS_SESSION_TOKEN", null);
        Environment.SetEnvironmentVariable("AWS_PROFILE", null);
        Environment.SetEnvironmentVariable("no_proxy", "127.0.0.1,localhost");
    }

    private async Task KillAsync()
    {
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
        var address = $"127.0.0.1:{FreePorts.Next()}";
        await StartAsync(
            new Launch(
                "minio",
                "API: http",
                [DataTools.Server("minio"), "server", "--certs-dir", Path.Join(_directory, "certs"), "--address", address, Path.Join(_directory, "minio")],
                ["MINIO_ROOT_USER=testkey", "MINIO_ROOT_PASSWORD=testsecret", "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off"]
            )
        );
        var config = new AmazonS3Config
        {
            ServiceURL = $"http://{address}",
            ForcePathStyle = true,
            MaxErrorRetry = 10,
        };
        using var client = new AmazonS3Client(new BasicAWSCredentials("testkey", "testsecret"), config);
        await client.PutBucketAsync("lake");
        return [$"store.url=http://{address}", "s3.bucket.name=lake", "aws.access.key.id=testkey", "aws.secret.access.key=testsecret"];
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
