using System.Buffers;
using System.Text.Json.Nodes;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Storage.Commits;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.ObjectStores;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>Checks the store operations and the commit protocol against a directory, MinIO and HDFS.</summary>
public sealed class StoreTests(Servers servers) : IDisposable
{
    private readonly Datasets _datasets = new();

    public static TheoryData<string> Kinds => ["local", "s3", "hdfs"];

    public void Dispose() => _datasets.Dispose();

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task TryCreateAsync_is_atomic_and_MoveAsync_is_idempotent_in_every_store(string kind)
    {
        var (flavor, settings) = await SettingsAsync(kind);
        using var store = Servers.Open(flavor, settings);
        Assert.Empty(await store.ListAsync("contract", default));
        Assert.Null(await store.ReadAsync("contract/none", default));
        Assert.Null(await store.SizeAsync("contract/none", default));

        var created = await Task.WhenAll(Enumerable.Range(0, 4).Select(n => Task.Run(() => store.TryCreateAsync("contract/one", [(byte)n], default))));
        Assert.Single(created, isCreated => isCreated);
        Assert.Equal([(byte)Array.IndexOf(created, true)], (await store.ReadAsync("contract/one", default))!);

        const string source = "contract/a%2F b+c/staged";
        const string target = "contract/k=센서 a%2Fb+c&d;e/t+0+1.bin";
        foreach (var content in new byte[][] { [1], new byte[3 << 20] })
        {
            await store.WriteAsync(source, new MemoryStream(content), default);
            await store.MoveAsync(source, target, default);
            await store.MoveAsync(source, target, default);
            Assert.Equal(content.Length, (await store.ReadAsync(target, default))!.Length);
            Assert.Equal(content.Length, await store.SizeAsync(target, default));
        }

        await store.DeleteAsync("contract/one", default);
        await store.DeleteAsync("contract/one", default);
        Assert.Equal([target], await Datasets.ListFilesAsync(store, "contract"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Different_files_published_concurrently_under_the_same_name_are_each_stored_once(string kind)
    {
        var (flavor, settings) = await SettingsAsync(kind);
        using var store = Servers.Open(flavor, settings);
        var (layout, file) = (new FileLayout("race", "+", 10, NamesLastOffset: false), new StagedFile("unused", "race/t/f", 0, 0, ".bin"));

        // The files differ only after the first compared chunk. The second round resembles moves that were interrupted before they deleted the source.
        const int common = 1 << 20;
        int[] writers = [0, 1, 2];
        for (var round = 0; round < 2; round++)
        {
            foreach (var n in writers)
                await store.WriteAsync($"race/staged/{n}", new MemoryStream([.. new byte[common], (byte)n]), default);
            if (round == 0)
                await Task.WhenAll(writers.Select(n => Task.Run(() => PublishAsync(n))));
            foreach (var n in writers)
                await PublishAsync(n);
            var paths = await Datasets.ListFilesAsync(store, "race");
            Assert.Equal(writers.Select(n => (file with { Copy = n }).Target), paths.Order(StringComparer.Ordinal));
            var ends = await Task.WhenAll(paths.Select(path => store.ReadRangeAsync(path, common, 1, default)));
            Assert.Equal(writers, ends.Select(end => (int)end!.Single()).Order());
        }

        async Task PublishAsync(int n)
        {
            var named = file;
            while (!await FileTargets.TryPublishAsync(store, layout, $"race/staged/{n}", named.Target, default))
                named = named.WithNextName();
        }
    }

    // The new owner never opens a file of the old one, so it needs no HDFS lease.
    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_new_owner_fences_a_task_that_was_never_closed(string kind)
    {
        var (flavor, address) = await SettingsAsync(kind);
        string[] settings = [.. address, "topics.dir=fencing"];
        var zombie = await TaskDriver.StartAsync(null, [.. settings, "flush.size=2"], flavor);
        await zombie.PutJsonAsync("0", "1", "2");
        var owner = await TaskDriver.StartAsync(null, [.. settings, "flush.size=3"], flavor);
        await owner.PutJsonAsync("0", "1", "2", "3", "4");
        await zombie.PutJsonAsync("3");
        Assert.Equal(2, zombie.Position);
        await zombie.CloseAsync();
        await owner.CloseAsync();

        using var store = Servers.Open(flavor, settings);
        await _datasets.DownloadAsync(store, "fencing/t");
        Assert.Equal(["0", "1", "2", "3", "4"], _datasets.Lines("fencing/t"));
    }

    [Theory]
    [InlineData("s3", "s3.bucket.name=missing", "bucket does not exist")]
    [InlineData("s3", "aws.secret.access.key=mistyped", "signature")]
    [InlineData("hdfs", "hdfs.http.port=CLOSED", "refused")]
    public async Task A_store_failure_is_retried_and_is_not_a_dead_letter(string kind, string setting, string cause)
    {
        var (flavor, settings) = await SettingsAsync(kind);
        var broken = setting.Replace("CLOSED", $"{Barnabas.Tests.Support.FreePorts.Next()}", StringComparison.Ordinal);
        var task = await TaskDriver.StartAsync(null, [.. settings, broken], flavor, isTolerant: true);
        Assert.Contains(cause, (await Assert.ThrowsAsync<RetriableException>(() => task.PutJsonAsync("1"))).Message);
        Assert.Empty(task.DeadLetters);
        await task.CloseAsync();
    }

    [Fact]
    public async Task A_404_from_another_web_server_is_not_an_empty_HDFS_directory()
    {
        await using var server = await StartServerAsync(context => context.Response.StatusCode = 404);
        using var store = Servers.Open(SinkFlavor.Hdfs, [$"store.url=webhdfs://{new Uri(server.Urls.Single()).Authority}"]);
        Assert.Contains("hdfs.http.port", (await Assert.ThrowsAsync<IOException>(() => store.ListAsync("topics", default))).Message);
    }

    [Fact]
    public async Task A_permission_error_on_the_HDFS_state_directory_suggests_a_chown_command()
    {
        await using var server = await StartServerAsync(context =>
        {
            context.Response.StatusCode = 403;
            context.Response.BodyWriter.Write("""{"RemoteException":{"exception":"AccessControlException","message":"Permission denied"}}"""u8);
        });
        var task = await TaskDriver.StartAsync(null, [$"store.url=webhdfs://{new Uri(server.Urls.Single()).Authority}/base", "hdfs.user=bob"], SinkFlavor.Hdfs);
        Assert.Contains("'hdfs dfs -chown -R bob /base/topics/_barnabas'", (await Assert.ThrowsAsync<RetriableException>(() => task.PutAsync())).Message);
        Assert.Contains("keep their previous group, mode and ACL", Assert.Single(task.Warnings));
        await task.CloseAsync();
    }

    [Fact]
    public async Task A_TLS_failure_names_its_cause()
    {
        await using var server = await StartServerAsync(context => context.Response.StatusCode = 404);
        using var store = Servers.Open(SinkFlavor.Hdfs, [$"store.url=swebhdfs://{new Uri(server.Urls.Single()).Authority}"]);
        var error = await Assert.ThrowsAsync<IOException>(() => store.ListAsync("topics", default));
        Assert.Contains(error.GetBaseException().Message, error.Message);
        Assert.DoesNotContain("inner exception", error.Message);
    }

    [Fact]
    public async Task An_S3_move_sends_digests_and_releases_its_lock_before_it_deletes_the_source()
    {
        List<string> requests = [];
        await using var server = await StartServerAsync(context =>
        {
            requests.Add($"{context.Request.Method} {context.Request.Path} {context.Request.Headers.ContentMD5}".TrimEnd());
            context.Response.Headers.ETag = "\"1\"";
            if (context.Request.Method == "HEAD")
                context.Response.StatusCode = 404;
            if (context.Request.Headers.ContainsKey("x-amz-copy-source"))
                context.Response.BodyWriter.Write("<CopyObjectResult><ETag>1</ETag></CopyObjectResult>"u8);
        });
        using var store = Servers.Open(SinkFlavor.S3, [$"store.url={server.Urls.Single()}", "s3.bucket.name=lake"]);
        await store.WriteAsync("a", new MemoryStream("abc"u8.ToArray()), default);
        Assert.True(await store.TryMoveAsync("a", "b", "lock", default));
        string[] expected =
        [
            "PUT /lake/a kAFQmDzST7DWlj99KOF/cg==",
            "PUT /lake/lock DMF1ucDxtqgxw5niaXcmYQ==",
            "HEAD /lake/b",
            "PUT /lake/b",
            "DELETE /lake/lock",
            "DELETE /lake/a",
        ];
        Assert.Equal(expected, requests);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(501)]
    public async Task A_task_waits_if_the_S3_server_lacks_conditional_writes(int status)
    {
        await using var server = await StartServerAsync(context => context.Response.StatusCode = status);
        string[] settings = [$"store.url={server.Urls.Single()}", "s3.bucket.name=lake", "s3.part.retries=0", "aws.access.key.id=a", "aws.secret.access.key=b"];
        var task = await TaskDriver.StartAsync(null, settings);
        Assert.Contains("If-None-Match", (await Assert.ThrowsAsync<RetriableException>(() => task.PutJsonAsync("1"))).Message);
        await task.CloseAsync();
    }

    [Fact]
    public async Task An_S3_upload_is_abandoned_after_a_conflict()
    {
        await using var server = await StartServerAsync(context =>
        {
            context.Response.StatusCode = 409;
            context.Response.BodyWriter.Write("<Error><Code>ConditionalRequestConflict</Code></Error>"u8);
        });
        using var store = (IObjectStore)Servers.Open(SinkFlavor.S3, [$"store.url={server.Urls.Single()}", "s3.bucket.name=lake"]);
        Assert.False(await store.TryCompleteAsync("a", new PendingUpload("id", "part"), replacedVersion: null, default));
    }

    // The test cluster records permissions but does not enforce them.
    [Fact]
    public async Task HDFS_state_directories_are_private_per_user_and_their_parents_are_shared_by_all_writers()
    {
        var settings = await servers.HdfsAsync();
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{TaskDriver.Config(settings)["hdfs.http.port"]}/webhdfs/v1/base/") };
        await SendAsync(HttpMethod.Put, "users", "MKDIRS");
        await SendAsync(HttpMethod.Put, "users", "SETPERMISSION&permission=750");
        await SendAsync(HttpMethod.Put, "users", "MODIFYACLENTRIES&aclspec=user:alice:rwx,user:bob:rwx");
        foreach (var user in new[] { "alice", "bob" })
        {
            var task = await TaskDriver.StartAsync(
                null,
                [.. settings, "topics.dir=users", $"hdfs.user={user}", $"name={user}", "format.class=AvroFormat", "flush.size=1"],
                SinkFlavor.Hdfs
            );
            await task.PutJsonAsync("""{"a":1}""");
            Assert.Equal(user == "bob", task.Warnings.Exists(text => text.StartsWith("Another user's", StringComparison.Ordinal)));
            var log = await SendAsync(HttpMethod.Get, $"users/_barnabas/commits/{user}/t/0-{task.TopicId}", "GETFILESTATUS");
            Assert.Equal("700", (string?)log?["FileStatus"]?["permission"]);
            await task.CloseAsync();
        }

        foreach (var shared in new[] { "", "/commits", "/generations/t/0", "/schemas/t" })
        {
            var acl = (await SendAsync(HttpMethod.Get, $"users/_barnabas{shared}", "GETACLSTATUS"))!["AclStatus"]!;
            Assert.Equal("1770", (string?)acl["permission"]);
            Assert.Superset(new HashSet<string?> { "user:bob:rwx", "user:admin:rwx", "group::r-x" }, acl["entries"]!.AsArray().Select(Text).ToHashSet());
        }

        // A task that starts later updates all of them, although it writes no generation or schema.
        await SendAsync(HttpMethod.Put, "users", "MODIFYACLENTRIES&aclspec=user:carol:rwx");
        await SendAsync(HttpMethod.Put, "users", "REMOVEACLENTRIES&aclspec=user:bob:");
        var restarted = await TaskDriver.StartAsync(null, [.. settings, "topics.dir=users", "hdfs.user=alice", "name=alice"], SinkFlavor.Hdfs);
        await restarted.PutAsync();
        await restarted.CloseAsync();
        foreach (var shared in new[] { "", "/commits", "/generations", "/generations/t", "/generations/t/0", "/schemas", "/schemas/t" })
        {
            var acl = (await SendAsync(HttpMethod.Get, $"users/_barnabas{shared}", "GETACLSTATUS"))!["AclStatus"]!;
            Assert.Equal("1770", (string?)acl["permission"]);
            Assert.Equal(["group::r-x", "user:admin:rwx", "user:alice:rwx", "user:carol:rwx"], acl["entries"]!.AsArray().Select(Text).Order());
        }

        var listing = await SendAsync(HttpMethod.Get, "users/_barnabas/schemas/t", "LISTSTATUS");
        Assert.Equal("700", (string?)Assert.Single(listing!["FileStatuses"]!["FileStatus"]!.AsArray())!["permission"]);

        static string? Text(JsonNode? node) => (string?)node;

        async Task<JsonNode?> SendAsync(HttpMethod method, string path, string operation)
        {
            using var request = new HttpRequestMessage(method, $"{path}?user.name=admin&op={operation}");
            using var response = await http.SendAsync(request);
            return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync() is { Length: > 0 } body ? JsonNode.Parse(body) : null;
        }
    }

    private static async Task<WebApplication> StartServerAsync(Action<HttpContext> respond)
    {
        var server = WebApplication.CreateSlimBuilder(["--Logging:LogLevel:Default=None"]).Build();
        server.Urls.Add("http://127.0.0.1:0");
        server.Run(async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            respond(context);
        });
        await server.StartAsync();
        return server;
    }

    private async Task<(SinkFlavor Flavor, string[] Settings)> SettingsAsync(string kind) =>
        kind switch
        {
            "s3" => (SinkFlavor.S3, await servers.S3Async()),
            "hdfs" => (SinkFlavor.Hdfs, await servers.HdfsAsync()),
            _ => (SinkFlavor.Hdfs, [$"store.url={_datasets.Url}"]),
        };
}
