using System.Collections.Concurrent;
using System.Text;
using Barnabas.Cli.Tests.Support;
using Barnabas.ObjectStores;
using Barnabas.ObjectStores.S3;
using Barnabas.Testing;
using Microsoft.Extensions.Logging;
using static Barnabas.Cli.Tests.Support.ScriptedHttpServer;

namespace Barnabas.Cli.Tests.Server;

/// <summary>The retries, multipart uploads and upload queue of the S3 store.</summary>
public sealed class S3TransferTests
{
    private const string Crc = "x-amz-checksum-crc32c";
    private const int MiB = 1024 * 1024;

    private readonly Warnings _warnings = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("v1", "123456789", "bytes=1-9 bytes=5-9")]
    [InlineData("v2", "bcdefghij", "bytes=1-9 bytes=5-9 bytes=1-9")]
    public async Task An_interrupted_download_resumes_only_within_the_same_version(string laterVersion, string expected, string ranges)
    {
        var count = 0;
        await using var server = new ScriptedHttpServer(request =>
        {
            var (version, start) = (++count == 1 ? "v1" : laterVersion, request.Headers["Range"][6] - '0');
            var body = (version == "v1" ? "0123456789" : "abcdefghij")[start..];
            var response = Response(206, body, $"ETag: \"{version}\"", $"Content-Range: bytes {start}-9/10", "Connection: close");
            return count == 1 ? response[..^5] : response;
        });
        using var store = Open(server);
        var read = new byte[9];

        Assert.Equal(9, await store.ReadIntoAsync("a", 1, [read.AsMemory(0, 3), read.AsMemory(3)], Token));

        Assert.Equal(expected, Encoding.ASCII.GetString(read));
        Assert.Equal(ranges, string.Join(' ', server.Requests.Select(request => request.Headers["Range"])));
    }

    [Fact]
    public async Task Reads_and_listings_retry_a_transient_error_with_a_warning_and_fail_at_once_on_a_permanent_one()
    {
        var count = 0;
        await using var server = new ScriptedHttpServer(request =>
            request.Target == "/lake/denied?x-id=GetObject" ? Error(403, "AccessDenied")
            : ++count % 2 == 1 ? Error(503, "SlowDown")
            : Response(200, "<ListBucketResult></ListBucketResult>")
        );
        using var store = Open(server);

        Assert.Equal(37, (await store.ReadAsync("a", Token))!.Length);
        Assert.Equal(37, await store.SizeAsync("a", Token));
        Assert.Empty(await store.ListAsync("a", Token));
        await Assert.ThrowsAsync<StoreSetupException>(() => store.ReadAsync("denied", Token));

        Assert.Equal(7, server.Requests.Count);
        Assert.StartsWith("Failed to read s3://lake/a: HTTP 503: Failed. Retrying", _warnings.Messages.First(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_upload_repeats_only_the_part_that_failed()
    {
        var failures = 2;
        await using var server = Serve(request => request.Body == "5678" && failures-- > 0 ? Error(500, "InternalError") : null);
        using var store = Open(server);

        await store.WriteAsync("a", Content(), Token);

        Assert.Equal("start part:1234 part:5678 part:5678 part:5678 part:9 complete", Steps(server));
        Assert.Equal("AES256", server.Requests.First().Headers["x-amz-server-side-encryption"]);
        Assert.All(server.Requests.Where(request => request.Method == "PUT"), part =>
            Assert.Contains(part.Headers[Crc], server.Requests.Last().Body, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Parts_have_a_digest_if_the_server_ignores_their_checksum()
    {
        await using var server = Serve(request => request.Method == "PUT" ? Response(200, "", "ETag: \"a\"") : null);
        using var store = Open(server);

        await store.WriteAsync("a", Content(), Token);

        Assert.Equal("start part:1234 part:1234 part:5678 part:9 complete", Steps(server));
        Assert.Equal(3, server.Requests.Count(request => request.Method == "PUT" && request.Headers.ContainsKey("Content-MD5")));
    }

    [Theory]
    [InlineData("start", 403, "AccessDenied", "start put:123456789 put:123456789")]
    [InlineData("start", 501, "NotImplemented", "start start put:123456789 put:123456789")]
    [InlineData("part:1234", 403, "AccessDenied", "start part:1234 abort put:123456789 put:123456789")]
    [InlineData("complete", 403, "AccessDenied", "start part:1234 part:5678 part:9 complete abort put:123456789 put:123456789")]
    public async Task A_rejected_multipart_upload_falls_back_to_one_PUT_even_if_its_abort_is_denied(string rejected, int status, string code, string steps)
    {
        await using var server = Serve(request =>
            StepOf(request) == rejected ? Error(status, code)
            : StepOf(request) == "abort" ? Error(403, "AccessDenied")
            : null
        );
        using var store = Open(server);

        await store.WriteAsync("a", Content(), Token);
        await store.WriteAsync("b", Content(), Token);

        Assert.Equal(steps, Steps(server));
        Assert.Single(_warnings.Messages, message => message.Contains("written with one PUT", StringComparison.Ordinal));
        Assert.Equal(rejected != "start", _warnings.Messages.Any(message => message.Contains("upload u1 of s3://lake/a", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_abort_that_fails_is_repeated_after_the_next_upload()
    {
        var isDown = true;
        await using var server = Serve(request =>
            !isDown || StepOf(request) == "start" ? null
            : StepOf(request) == "abort" ? Error(500, "InternalError")
            : Error(404, "NoSuchUpload")
        );
        using var store = Open(server);

        await Assert.ThrowsAsync<IOException>(() => store.WriteAsync("a", Content(), Token));
        isDown = false;
        await store.WriteAsync("a", Content(), Token);

        Assert.Equal("start part:1234 abort start part:1234 part:5678 part:9 complete abort", Steps(server));
    }

    [Fact]
    public async Task On_a_slow_link_the_shortest_waiting_upload_starts_when_the_running_one_ends()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var queue = new UploadQueue("s3://lake", time, _warnings);
        using UploadQueue.Upload running = queue.Add(9 * MiB),
            large = queue.Add(9 * MiB),
            small = queue.Add(3 * MiB),
            tiny = queue.Add(1000);
        await running.WaitAsync(9 * MiB, Token);
        var (largeTurn, smallTurn) = (large.WaitAsync(9 * MiB, Token), small.WaitAsync(3 * MiB, Token));
        await tiny.WaitAsync(1000, Token);

        await Wait.UntilAsync(() =>
        {
            running.OnSent(100_000);
            time.Advance(TimeSpan.FromSeconds(1));
            return !_warnings.Messages.IsEmpty;
        });
        Assert.Contains("1 are running and 2 are waiting", _warnings.Messages.First(), StringComparison.Ordinal);
        running.Dispose();

        await smallTurn;
        Assert.NotNull(large.Turn);
        // An upload that sends nothing does not keep its place.
        time.Advance(TimeSpan.FromSeconds(11));
        tiny.Dispose();
        await largeTurn;
    }

    [Fact]
    public async Task On_a_fast_link_all_uploads_run_at_once()
    {
        var queue = new UploadQueue("s3://lake", new ManualTimeProvider(DateTimeOffset.UnixEpoch), _warnings);
        var uploads = Enumerable.Range(0, 10).Select(_ => queue.Add(100 * MiB)).ToList();
        var turns = uploads.ConvertAll(upload => upload.WaitAsync(100 * MiB, Token));

        uploads[0].OnSent(12 * MiB);

        Assert.All(uploads, upload => Assert.Null(upload.Turn));
        await Task.WhenAll(turns);
    }

    private static MemoryStream Content() => new("123456789"u8.ToArray());

    private static string Error(int status, string code) => Response(status, $"<Error><Code>{code}</Code><Message>Failed.</Message></Error>");

    private static string Steps(ScriptedHttpServer server) => string.Join(' ', server.Requests.Select(StepOf));

    private static string StepOf(ScriptedRequest request) =>
        (request.Method, request.Target.Contains("uploadId", StringComparison.Ordinal)) switch
        {
            ("POST", false) => "start",
            ("POST", true) => "complete",
            ("PUT", var isPart) => $"{(isPart ? "part" : "put")}:{request.Body}",
            _ => "abort",
        };

    private static ScriptedHttpServer Serve(Func<ScriptedRequest, string?> replace) =>
        new(request =>
            replace(request)
            ?? StepOf(request) switch
            {
                "start" => Response(200, "<InitiateMultipartUploadResult><UploadId>u1</UploadId></InitiateMultipartUploadResult>"),
                "complete" => Response(200, "<CompleteMultipartUploadResult><ETag>a-3</ETag></CompleteMultipartUploadResult>"),
                "abort" => Response(204),
                _ => Response(200, "", "ETag: \"a\"", $"{Crc}: {request.Headers[Crc]}"),
            }
        );

    private S3Store Open(ScriptedHttpServer server)
    {
        var options = new S3Options
        {
            Bucket = "lake",
            Region = "us-east-1",
            Credentials = S3CredentialSource.OfKeys(() => ("testkey", "testsecret", null), "Check the keys"),
            Names = new("endpoint", "region", "encryption", "key"),
            ServiceUrl = server.Url,
            UsesPathStyle = true,
            ReadRetryTime = TimeSpan.FromMinutes(1),
            PartBytes = 4,
            Encryption = "AES256",
        };
        return new(options, TimeProvider.System, _warnings);
    }

    private sealed class Warnings : ILogger
    {
        public ConcurrentQueue<string> Messages { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Messages.Enqueue(formatter(state, exception));
    }
}
