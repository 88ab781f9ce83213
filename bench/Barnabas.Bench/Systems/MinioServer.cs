using Barnabas.Tests.Support;

namespace Barnabas.Bench.Systems;

/// <summary>A MinIO server on loopback with one bucket, behind a proxy that delays each response.</summary>
internal sealed class MinioServer : IAsyncDisposable
{
    public const string Bucket = "lake";
    public const string AccessKey = "testkey";
    public const string SecretKey = "testsecret";

    private readonly LatencyProxy _proxy;

    public MinioServer(ScratchDirectory scratch, TimeSpan latency)
    {
        var port = FreePorts.Next();
        BucketDirectory = Directory.CreateDirectory(scratch.PathOf($"data/{Bucket}")).FullName;
        string[] environment =
        [
            $"MINIO_ROOT_USER={AccessKey}",
            $"MINIO_ROOT_PASSWORD={SecretKey}",
            "MINIO_UPDATE=off",
            "MINIO_BROWSER=off",
            "MINIO_CALLHOME_ENABLE=off",
        ];
        Process = ProcessGroup.Start(
            scratch.PathOf("minio.log"),
            ["env", .. environment, DataTools.Minio, "server", "--certs-dir", scratch.PathOf("certs"), "--address", $"127.0.0.1:{port}", scratch.PathOf("data")]
        );
        _proxy = new(port, latency);
    }

    public ProcessGroup Process { get; }

    public string Url => $"http://{_proxy.Address}";

    /// <summary>The directory in which each object of the bucket is a directory.</summary>
    public string BucketDirectory { get; }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await Process.DisposeAsync();
    }
}
