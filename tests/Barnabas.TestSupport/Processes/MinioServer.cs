using System.Diagnostics;

namespace Barnabas.Tests.Support.Processes;

/// <summary>A MinIO process on loopback with one bucket. Its data and port survive a restart. Disposal kills it and deletes its files.</summary>
/// <param name="checksRegion">Whether requests must be signed for <see cref="Region"/>.</param>
public sealed class MinioServer(bool checksRegion = true) : IAsyncDisposable
{
    public const string Bucket = "lake";
    public const string AccessKey = "testkey";
    public const string SecretKey = "testsecret";
    public const string Region = "eu-west-1";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly string _program = DataTools.Server("minio");
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-minio-").FullName;
    private readonly string _address = $"127.0.0.1:{FreePorts.Next()}";
    private Process? _process;

    public string Url => $"http://{_address}";

    private string BucketDirectory => Path.Join(_directory, "data", Bucket);

    /// <summary>Gives the AWS SDK dummy credentials and keeps it from querying the instance metadata service, also in child processes.</summary>
    public static void IsolateAwsSdk()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_ACCESS_KEY_ID", AccessKey);
        Environment.SetEnvironmentVariable("AWS_SECRET_ACCESS_KEY", SecretKey);
        Environment.SetEnvironmentVariable("AWS_SESSION_TOKEN", null);
        Environment.SetEnvironmentVariable("AWS_PROFILE", null);
        Environment.SetEnvironmentVariable("no_proxy", "127.0.0.1,localhost");
    }

    public async Task StartAsync()
    {
        var log = Path.Join(_directory, "minio.log");
        await File.WriteAllTextAsync(log, "");
        Directory.CreateDirectory(BucketDirectory);
        string[] environment =
        [
            $"MINIO_ROOT_USER={AccessKey}",
            $"MINIO_ROOT_PASSWORD={SecretKey}",
            $"MINIO_SITE_REGION={(checksRegion ? Region : "")}",
            "MINIO_UPDATE=off",
            "MINIO_BROWSER=off",
            "MINIO_CALLHOME_ENABLE=off",
        ];
        string[] command = [_program, "server", "--certs-dir", Path.Join(_directory, "certs"), "--address", _address, Path.Join(_directory, "data")];
        _process = Process.Start("sh", ["-c", "exec env \"$@\" >>\"$0\" 2>&1", log, .. environment, .. command]);
        var start = Stopwatch.GetTimestamp();
        while (await File.ReadAllTextAsync(log) is var output && !output.Contains("API: http", StringComparison.Ordinal))
        {
            Assert.False(_process.HasExited || Stopwatch.GetElapsedTime(start) > StartTimeout, $"MinIO did not start:\n{output}");
            await Task.Delay(50);
        }
    }

    public async Task KillAsync()
    {
        if (_process is null)
            return;
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _process = null;
    }

    /// <summary>Sends a signal, such as STOP or CONT.</summary>
    public async Task SignalAsync(string signal) => (await Command.RunAsync("kill", [$"-{signal}", $"{_process!.Id}"])).EnsureSuccess();

    /// <summary>Returns the keys in the bucket from MinIO's files, independently of any S3 client.</summary>
    public List<string> ListKeys() =>
        [
            .. Directory
                .EnumerateFiles(BucketDirectory, "xl.meta", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 })
                .Select(file => Path.GetRelativePath(BucketDirectory, Path.GetDirectoryName(file)!)),
        ];

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(_directory, recursive: true);
    }
}
