using Barnabas.Broker.Tiering;
using Barnabas.Cli.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Cli.Tests.Server;

/// <summary>The settings of tiered storage, at startup and in <c>kafka-server-start --check</c>.</summary>
public sealed class TieredStorageSetupTests(MinioFixture minio) : IDisposable
{
    private const string Node = """
        process.roles=broker,controller
        node.id=1
        controller.quorum.voters=1@localhost:1
        listeners=PLAINTEXT://localhost:0,CONTROLLER://localhost:0
        controller.listener.names=CONTROLLER
        barnabas.format.empty.directories=true
        """;
    private const string Storage = "rsm.config.storage.";
    private const string Secret = "wrong-Secret-42";
    private const string WrongSecret = $"{Storage}aws.access.key.id=testkey\n{Storage}aws.secret.access.key={Secret}";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("barnabas-tiered-setup");

    private string Data => Path.Combine(_root.FullName, "data").Replace('\\', '/');

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("barnabas.tiered.storage=s3://missing/a", "Create the bucket missing")]
    [InlineData(WrongSecret, "The credentials were rejected. Check rsm.config.storage.aws.access.key.id")]
    [InlineData($"{Storage}aws.access.key.id=unknown\n{Storage}aws.secret.access.key={Secret}", "The credentials were rejected")]
    [InlineData($"{Storage}aws.credentials.file=missing.properties", "No AWS credentials were found")]
    [InlineData($"{Storage}s3.region=ap-northeast-2", "Set rsm.config.storage.s3.region or AWS_REGION")]
    [InlineData($"{Storage}s3.endpoint.url=https://MINIO", "the scheme (http or https)")]
    [InlineData($"{Storage}s3.endpoint.url=MINIO", "it must be http://HOST[:PORT]")]
    [InlineData($"{Storage}s3.endpoint.url=http://testkey:{Secret}@MINIO", "without credentials")]
    [InlineData($"{Storage}aws.secret.access.key={Secret}", "must be set together")]
    [InlineData($"{Storage}aws.credentials.provider.class=com.example.Provider", "providers are supported")]
    [InlineData($"{Storage}s3.storage.class=GLACIER", "cannot be read until they are restored")]
    [InlineData($"{Storage}s3.api.call.timeout=1s", "a positive number of milliseconds")]
    [InlineData($"{Storage}s3.multipart.upload.part.size=1024", "a number of bytes from 5242880")]
    [InlineData($"{Storage}s3.ssea.name=aes", "it must be AES256, aws:kms or aws:kms:dsse")]
    [InlineData($"{Storage}s3.ssea.name=AES256\n{Storage}s3.sse.kms.key.id=key", "needs aws:kms")]
    [InlineData($"{Storage}s3.sse.kms.key.id=key", "Configure a KMS on the server")]
    public async Task The_check_and_startup_reject_a_wrong_setting_with_its_remedy(string lines, string remedy)
    {
        var file = await WriteForMinioAsync(lines);

        await AssertRejectedAsync(remedy, "kafka-server-start", file, "--check");
        Assert.False(Directory.Exists(Data));
        await AssertRejectedAsync(remedy, "kafka-server-start", file);
    }

    [Fact]
    public async Task The_check_removes_its_test_object_and_lists_the_settings_without_effect()
    {
        await using var server = ServeOneObject(deniedMethod: null);
        var file = Write(
            $"""
            barnabas.tiered.storage=s3://lake/a
            {Storage}s3.endpoint.url={server.Url}
            {Storage}aws.checksum.check.enabled=false
            rsm.config.key.prefix=b/
            rsm.config.chunk.size=1024
            rlmm.config.remote.log.metadata.topic.num.partitions=3
            rlmm.config.remote.log.metadata.consume.wait.ms=1
            """
        );

        var run = await VerbRun.RunAsync("kafka-server-start", file, "--check");

        const string ignored = $"rlmm.config.remote.log.metadata.consume.wait.ms, rsm.config.key.prefix, " + $"{Storage}aws.checksum.check.enabled";
        Assert.Equal((0, $"Warning: These settings have no effect on the built-in tiered storage: {ignored}."), (run.Status, run.Error.TrimEnd()));
        Assert.Equal(["PUT", "GET", "DELETE", "HEAD", "GET"], server.Requests.Select(request => request.Method));
        Assert.False(Directory.Exists(Data));
    }

    [Theory]
    [InlineData("PUT")]
    [InlineData("DELETE")]
    public async Task The_check_rejects_a_new_location_without_the_permission_to_write_or_delete(string method)
    {
        await using var server = ServeOneObject(method);
        var file = Write($"barnabas.tiered.storage=s3://lake/a\n{Storage}s3.endpoint.url={server.Url}");

        await AssertRejectedAsync("s3:PutObject, s3:GetObject and s3:DeleteObject", "kafka-server-start", file, "--check");
    }

    [Fact]
    public async Task The_check_only_warns_about_a_location_that_the_node_has_used()
    {
        var file = await WriteForMinioAsync(WrongSecret);
        Assert.Equal(0, (await VerbRun.RunAsync("kafka-storage", "format", "-t", "q1Sh-9_ISia_zwGINzRvyQ", "-c", file)).Status);
        await File.WriteAllTextAsync(Path.Combine(Data, TieringActivation.MarkerFile), "s3://lake/setup/\n");

        var run = await VerbRun.RunAsync("kafka-server-start", file, "--check");

        Assert.Equal(0, run.Status);
        Assert.Contains("The credentials were rejected", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data")]
    [InlineData("data/")]
    [InlineData("other/../data/remote")]
    [InlineData("link/remote")]
    public async Task A_directory_within_a_log_directory_is_rejected(string directory)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "symbolic links need a privilege");
        Directory.CreateSymbolicLink(Path.Combine(_root.FullName, "link"), Data);
        var location = Path.Combine(_root.FullName, directory);

        await AssertRejectedAsync("within the log directory", "kafka-server-start", Write($"barnabas.tiered.storage={location}"), "--check");
        await AssertRejectedAsync("within the log directory", "start", "--port", "0", "--data", Data, "--tiered-storage", location);
    }

    [Fact]
    public async Task The_check_does_not_create_the_directory_and_rejects_a_file()
    {
        var file = Write($"barnabas.tiered.storage={Data}-remote");

        var run = await VerbRun.RunAsync("kafka-server-start", file, "--check");

        Assert.Equal((0, ""), (run.Status, run.Error));
        Assert.Equal([file], Directory.GetFileSystemEntries(_root.FullName));
        await AssertRejectedAsync("which is a file", "kafka-server-start", Write($"barnabas.tiered.storage={Data}/../server.properties"), "--check");
    }

    [Fact]
    public async Task Start_rejects_an_invalid_location_and_the_log_directory_of_any_local_node()
    {
        await AssertRejectedAsync("--tiered-storage must be", "start", "--data", Data, "--tiered-storage", "gs://bucket");
        await AssertRejectedAsync("--tiered-storage must be", "start", "--data", Data, "--tiered-storage", "");
        var port = $"{FreePorts.NextLocalCluster()}";
        await AssertRejectedAsync("within the log directory", "start", "--nodes", "2", "--port", port, "--data", Data, "--tiered-storage", $"{Data}/s2/data/a");
        Assert.False(Directory.Exists(Data));
    }

    [Theory]
    [InlineData("remote", true)]
    [InlineData("s3://lake/a", false)]
    [InlineData("rsm.config", false)]
    public async Task Start_sets_the_broker_key_to_an_absolute_location(string location, bool isDirectory)
    {
        var run = await VerbRun.RunAsync("start", "--in-container", "--print-config", "--data", Data, "--tiered-storage", location);

        var properties = PropertiesFile.Parse(run.Out);
        Assert.Equal(isDirectory ? Path.GetFullPath(location) : location, properties[RemoteStorageOptions.Key]);
    }

    [Fact]
    public void Keys_take_precedence_over_variables_and_a_custom_endpoint_uses_path_style()
    {
        Assert.Equal((null, "us-east-1", false), Read([]));
        Assert.Equal(("http://a", "r1", true), Read(["AWS_ENDPOINT_URL=http://a", "AWS_DEFAULT_REGION=r1"]));
        string[] variables = ["AWS_ENDPOINT_URL=http://a", "AWS_ENDPOINT_URL_S3=http://b", "AWS_DEFAULT_REGION=r1", "AWS_REGION=r2"];
        Assert.Equal(("http://b", "r2", true), Read(variables));
        Assert.Equal(
            ("http://c", "r3", false),
            Read(variables, "storage.s3.endpoint.url=http://c", "storage.s3.region=r3", "storage.s3.path.style.access.enabled=false")
        );

        static (string?, string, bool) Read(string[] variables, params string[] settings)
        {
            var values = variables.Select(variable => variable.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);
            var client = new TieredBucket(S3RemoteStoreTests.Options("s3://lake", settings), values.GetValueOrDefault).ReadOptions();
            return (client.ServiceUrl, client.Region, client.UsesPathStyle);
        }
    }

    [Fact]
    public void Secrets_are_not_described_and_S3_settings_have_no_effect_on_a_directory()
    {
        var config = BrokerConfig.Create(PropertiesFile.Load(Write($"barnabas.tiered.storage={Data}-remote\nrsm.config.chunk.size=1024\n{WrongSecret}")));

        var secret = Assert.Single(BrokerConfigDescriber.Describe(config, [Storage + "aws.secret.access.key"]));
        Assert.Equal((true, null, null), (secret.IsSensitive, secret.Value, Assert.Single(secret.Synonyms).Value));
        string[] keys = [Storage + "aws.access.key.id", Storage + "aws.secret.access.key"];
        Assert.Equal(keys, RemoteStorageOptions.FindIneffectiveKeys(config, RemoteStorageOptions.Of(config)));
        Assert.Equal(keys.Prepend("rsm.config.chunk.size"), RemoteStorageOptions.FindIneffectiveKeys(config, null));
    }

    private static ScriptedHttpServer ServeOneObject(string? deniedMethod)
    {
        var exists = false;
        return new(request =>
        {
            if (request.Method == deniedMethod)
                return ScriptedHttpServer.Response(403, "<Error><Code>AccessDenied</Code></Error>");
            exists = request.Method == "PUT" || (exists && request.Method != "DELETE");
            return request.Method switch
            {
                "PUT" => ScriptedHttpServer.Response(200, "", $"x-amz-checksum-crc32c: {request.Headers["x-amz-checksum-crc32c"]}"),
                "DELETE" => ScriptedHttpServer.Response(204),
                _ => exists ? ScriptedHttpServer.Response(200, "1") : ScriptedHttpServer.Response(404, "<Error><Code>NoSuchKey</Code></Error>"),
            };
        });
    }

    private static async Task AssertRejectedAsync(string message, params string[] arguments)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var run = await VerbRun.RunUntilAsync(arguments, limit.Token);
        TestContext.Current.TestOutputHelper!.WriteLine(run.Error);
        Assert.True(run.Status == 1 && run.Error.Contains(message, StringComparison.Ordinal), $"Exit code {run.Status}: {run.Error}");
        Assert.DoesNotContain(Secret, run.Out + run.Error, StringComparison.Ordinal);
    }

    private async Task<string> WriteForMinioAsync(string lines)
    {
        var url = (await minio.GetAsync()).Url;
        return Write(
            $"barnabas.tiered.storage=s3://{MinioServer.Bucket}/setup\n{Storage}s3.endpoint.url={url}\n{Storage}s3.region={MinioServer.Region}\n"
                + lines.Replace("MINIO", new Uri(url).Authority, StringComparison.Ordinal)
        );
    }

    private string Write(string lines)
    {
        var file = Path.Combine(_root.FullName, "server.properties");
        File.WriteAllText(file, $"{Node}\nlog.dirs={Data}\n{lines}\n");
        return file;
    }
}
