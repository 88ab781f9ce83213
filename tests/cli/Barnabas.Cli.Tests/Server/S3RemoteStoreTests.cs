using Barnabas.Broker.Tiering;
using Barnabas.Cli.Tests.Support;
using Barnabas.Server;
using Barnabas.Tests.Support.Processes;
using Barnabas.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Tests.Server;

/// <summary>The contract of <see cref="IRemoteStore"/> on MinIO.</summary>
public sealed class S3RemoteStoreTests(MinioFixture minio)
{
    private readonly string _prefix = $"{Guid.NewGuid():N}/";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(9_000_001, false)]
    [InlineData(3_000_001, true)]
    [InlineData(6_000_001, true)]
    public async Task An_object_is_read_back_in_parallel_ranges(int size, bool usesMd5)
    {
        using var store = await OpenAsync($"storage.s3.legacy.md5.plugin.enabled={usesMd5}", "storage.s3.multipart.upload.part.size=5242880");
        var (key, content) = (_prefix + "a topic+é/0.log", new byte[size]);
        new Random(size).NextBytes(content);

        await store.WriteAsync(key, new MemoryStream(content), Token);

        const int block = 256 * 1024;
        var read = new byte[(size / block + 1) * block];
        var counts = await Task.WhenAll(
            Enumerable.Range(0, read.Length / block).Select(index => store.ReadAsync(key, index * block, read.AsMemory(index * block, block), Token))
        );
        Assert.Equal(size, counts.Sum(count => count!.Value));
        Assert.True(content.AsSpan().SequenceEqual(read.AsSpan(0, size)));
        Assert.Equal(size, await store.SizeAsync(key, Token));
        Array.Clear(read);
        Assert.Equal(size, await store.ReadAsync(key, 0, [read.AsMemory(0, 1), read.AsMemory(1), new byte[1]], Token));
        Assert.True(content.AsSpan().SequenceEqual(read.AsSpan(0, size)));
        Assert.Equal(0, await store.ReadAsync(key, size, new byte[1], Token));
        Assert.Equal(0, await store.ReadAsync(key, 0, Memory<byte>.Empty, Token));
    }

    [Fact]
    public async Task Objects_are_replaced_listed_and_deleted()
    {
        using var store = await OpenAsync();
        await store.WriteAsync(_prefix + "a", new MemoryStream(new byte[9]), Token);
        foreach (var name in (string[])["a", "b", "c/d", "c/e/f"])
            await store.WriteAsync(_prefix + name, new MemoryStream(new byte[2]), Token);

        Assert.Equal(2, await store.SizeAsync(_prefix + "a", Token));
        Assert.Equal(["a", "b", "c/"], await store.ListAsync(_prefix, Token));
        Assert.Contains(_prefix, await store.ListAsync("", Token));
        Assert.Empty(await store.ListAsync(_prefix + "none/", Token));

        await store.DeleteAsync(_prefix + "a", Token);
        await store.DeleteAsync(_prefix + "a", Token);

        Assert.Null(await store.SizeAsync(_prefix + "a", Token));
        Assert.Null(await store.ReadAsync(_prefix + "a", 0, new byte[1], Token));
        Assert.Equal(["b", "c/"], await store.ListAsync(_prefix, Token));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_server_rejects_content_that_changes_after_its_checksum_is_computed(bool usesMd5)
    {
        using var store = await OpenAsync($"storage.s3.legacy.md5.plugin.enabled={usesMd5}");

        await Assert.ThrowsAsync<IOException>(() => store.WriteAsync(_prefix + "a", new ChangingStream(new byte[1000]), Token));

        Assert.Null(await store.SizeAsync(_prefix + "a", Token));
    }

    [Fact]
    public async Task An_upload_whose_source_fails_leaves_no_object()
    {
        using var store = await OpenAsync();

        var error = await Assert.ThrowsAsync<IOException>(() => store.WriteAsync(_prefix + "a", new FailingStream(new byte[2_000_000]), Token));

        Assert.Equal($"Failed to write {store.NameOf(_prefix + "a")}: the segment was deleted", error.Message);
        Assert.Null(await store.SizeAsync(_prefix + "a", Token));
    }

    [Fact]
    public async Task Every_operation_reports_a_missing_bucket()
    {
        using var store = Open("s3://missing", await SettingsAsync());
        Func<Task>[] operations =
        [
            () => store.WriteAsync("a", new MemoryStream(new byte[2_000_000]), Token),
            () => store.ReadAsync("a", 0, new byte[1], Token),
            () => store.SizeAsync("a", Token),
            () => store.DeleteAsync("a", Token),
            () => store.ListAsync("", Token),
        ];

        foreach (var operation in operations)
            Assert.Contains("Create the bucket missing", (await Assert.ThrowsAsync<RemoteStoreSetupException>(operation)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_corrected_credentials_file_is_read_again()
    {
        using var file = new TemporaryFile("aws.access.key.id=testkey");
        using var store = await OpenAsync($"storage.aws.credentials.file={file.Path}");
        var error = await Assert.ThrowsAsync<RemoteStoreSetupException>(() => store.SizeAsync("a", Token));
        Assert.Contains("must contain aws.access.key.id and aws.secret.access.key", error.Message, StringComparison.Ordinal);

        await File.AppendAllTextAsync(file.Path, "\nrsm.config.storage.aws.secret.access.key=testsecret", Token);

        Assert.Null(await store.SizeAsync(_prefix + "a", Token));
    }

    internal static IRemoteStore Open(string location, params string[] settings) =>
        TieredBucket.Open(Options(location, settings), TimeProvider.System, NullLogger.Instance);

    internal static RemoteStorageOptions Options(string location, params string[] settings) =>
        new(location, settings.Select(setting => setting.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]));

    private async Task<IRemoteStore> OpenAsync(params string[] settings) => Open($"s3://{MinioServer.Bucket}", [.. await SettingsAsync(), .. settings]);

    private async Task<string[]> SettingsAsync() => [$"storage.s3.endpoint.url={(await minio.GetAsync()).Url}", $"storage.s3.region={MinioServer.Region}"];

    private sealed class ChangingStream(byte[] content) : MemoryStream(content)
    {
        private readonly byte[] _content = content;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            _content[0]++;
            return base.ReadAsync(buffer, cancellationToken);
        }
    }

    // Fails in the middle of the transfer, after the pass that computes the checksum.
    private sealed class FailingStream(byte[] content) : MemoryStream(content)
    {
        private bool _wasRead;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_wasRead && Position > 0)
                throw new IOException("the segment was deleted");
            _wasRead |= Position == Length;
            return base.ReadAsync(buffer, cancellationToken);
        }
    }
}
