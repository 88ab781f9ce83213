using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Barnabas.Connect.Config;

namespace Barnabas.Connect.Storage.Stores;

/// <summary>An S3 bucket. The server must support conditional writes (<c>If-None-Match</c>). A move is a server-side copy and a delete.</summary>
internal sealed class S3Store : IFileStore
{
    // The size that a move's deadline allows for.
    private const long CopyAllowanceBytes = 64 << 20;

    private readonly AmazonS3Client _client;
    private readonly RemoteCalls _calls;
    private readonly string _bucket;
    private readonly ServerSideEncryptionMethod? _encryption;
    private readonly string? _kmsKey;
    private readonly S3CannedACL? _acl;
    private readonly bool _sendsDigest;

    public S3Store(ConfigValues values, TimeProvider time)
    {
        _bucket = values.GetString("s3.bucket.name");
        _calls = new RemoteCalls($"s3://{_bucket}", time, error => error is AmazonServiceException or AmazonClientException);
        _encryption = values.FindString("s3.ssea.name") is { Length: > 0 } method ? ServerSideEncryptionMethod.FindValue(method) : null;
        _kmsKey = values.FindString("s3.sse.kms.key.id") is { Length: > 0 } key ? key : null;
        _acl = values.FindString("s3.acl.canned") is { Length: > 0 } acl ? S3CannedACL.FindValue(acl) : null;
        _sendsDigest = values.GetBoolean("s3.send.digest");
        var config = new AmazonS3Config
        {
            ForcePathStyle = values.GetBoolean("s3.path.style.access.enabled"),
            MaxErrorRetry = values.GetInt("s3.part.retries"),

            // Many S3-compatible servers reject the trailing checksums that the SDK sends by default.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        var region = values.GetString("s3.region");
        if (values.FindString("store.url") is { Length: > 0 } url)
            (config.ServiceURL, config.AuthenticationRegion) = (url, region);
        else
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        _client = values.FindString("aws.access.key.id") is { Length: > 0 } id
            ? new AmazonS3Client(new BasicAWSCredentials(id, values.GetString("aws.secret.access.key")), config)
            : new AmazonS3Client(config);
    }

    public async Task<IReadOnlyList<StoreEntry>> ListAsync(string directory, CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request
        {
            BucketName = _bucket,
            Prefix = directory + "/",
            Delimiter = "/",
        };
        var entries = new List<StoreEntry>();
        do
        {
            var page = await _calls.RunAsync("list", directory, 0, token => _client.ListObjectsV2Async(request, token), cancellationToken);
            entries.AddRange((page.S3Objects ?? []).Select(item => new StoreEntry(item.Key[request.Prefix.Length..], false)));
            entries.AddRange((page.CommonPrefixes ?? []).Select(prefix => new StoreEntry(prefix[request.Prefix.Length..^1], true)));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        } while (request.ContinuationToken is not null);
        return entries;
    }

    public Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken) => GetAsync(path, range: null, cancellationToken);

    public Task<byte[]?> ReadRangeAsync(string path, long offset, int count, CancellationToken cancellationToken) =>
        GetAsync(path, new ByteRange(offset, offset + count - 1), cancellationToken);

    public Task<long?> SizeAsync(string path, CancellationToken cancellationToken) =>
        _calls.RunAsync<long?>(
            "inspect",
            path,
            0,
            async token =>
            {
                try
                {
                    return (await _client.GetObjectMetadataAsync(_bucket, path, token)).ContentLength;
                }
                catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.NotFound)
                {
                    return null;
                }
            },
            cancellationToken
        );

    public Task WriteAsync(string path, Stream content, CancellationToken cancellationToken) =>
        _calls.RunAsync(
            "write",
            path,
            content.Length,
            async token => await _client.PutObjectAsync(await PutRequestAsync(path, content, token), token),
            cancellationToken
        );

    public Task<bool> TryCreateAsync(string path, byte[] content, CancellationToken cancellationToken) =>
        _calls.RunAsync(
            "create",
            path,
            content.Length,
            async token =>
            {
                var request = await PutRequestAsync(path, new MemoryStream(content), token);
                request.IfNoneMatch = "*";
                try
                {
                    await _client.PutObjectAsync(request, token);
                    return true;
                }
                catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.PreconditionFailed)
                {
                    return false;
                }
            },
            cancellationToken
        );

    public async Task MoveAsync(string source, string target, CancellationToken cancellationToken)
    {
        if (await TryCopyAsync(source, target, cancellationToken))
            await DeleteAsync(source, cancellationToken);
    }

    // Not every server supports a conditional copy. The lock file names the source, so any task that repeats this move holds the lock too. The source
    // is deleted last, so that after a crash the move is repeated and releases the lock.
    public async Task<bool> TryMoveAsync(string source, string target, string reservation, CancellationToken cancellationToken)
    {
        var owner = Encoding.UTF8.GetBytes(source);
        byte[]? holder = null;
        while (holder is null)
            holder = await TryCreateAsync(reservation, owner, cancellationToken) ? owner : await ReadAsync(reservation, cancellationToken);
        if (!holder.AsSpan().SequenceEqual(owner))
            return false;

        var isFree = await SizeAsync(target, cancellationToken) is null;
        var isCopied = isFree && await TryCopyAsync(source, target, cancellationToken);
        await DeleteAsync(reservation, cancellationToken);
        if (isCopied)
            await DeleteAsync(source, cancellationToken);
        return isFree;
    }

    public Task DeleteAsync(string path, CancellationToken cancellationToken) =>
        _calls.RunAsync("delete", path, 0, token => _client.DeleteObjectAsync(_bucket, path, token), cancellationToken);

    public void Dispose() => _client.Dispose();

    private Task<byte[]?> GetAsync(string path, ByteRange? range, CancellationToken cancellationToken) =>
        _calls.RunAsync(
            "read",
            path,
            0,
            async token =>
            {
                try
                {
                    using var response = await _client.GetObjectAsync(
                        new GetObjectRequest
                        {
                            BucketName = _bucket,
                            Key = path,
                            ByteRange = range,
                        },
                        token
                    );
                    if (response.ContentLength is < 0 or > IFileStore.MaxReadBytes)
                        throw new IOException("the object is too large");
                    var content = new byte[response.ContentLength];
                    await response.ResponseStream.ReadExactlyAsync(content, token);
                    return content;
                }
                catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
                {
                    return null;
                }
            },
            cancellationToken
        );

    // False if the source does not exist.
    private Task<bool> TryCopyAsync(string source, string target, CancellationToken cancellationToken)
    {
        var request = new CopyObjectRequest
        {
            SourceBucket = _bucket,
            SourceKey = source,
            DestinationBucket = _bucket,
            DestinationKey = target,
            ServerSideEncryptionMethod = _encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = _kmsKey,
            CannedACL = _acl,
        };
        return _calls.RunAsync("publish", target, CopyAllowanceBytes, CopyAsync, cancellationToken);

        async Task<bool> CopyAsync(CancellationToken token)
        {
            try
            {
                // S3 can report a failed copy in the body of a 200 response.
                var response = await _client.CopyObjectAsync(request, token);
                return string.IsNullOrEmpty(response.ETag) ? throw new IOException("the server did not confirm the copy") : true;
            }
            catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
            {
                return false;
            }
        }
    }

    [SuppressMessage("Security", "CA5351", Justification = "Content-MD5 is S3's check for transmission errors.")]
    private static async Task<string> DigestAsync(Stream content, CancellationToken cancellationToken)
    {
        var start = content.Position;
        var digest = await MD5.HashDataAsync(content, cancellationToken);
        content.Position = start;
        return Convert.ToBase64String(digest);
    }

    private async Task<PutObjectRequest> PutRequestAsync(string path, Stream content, CancellationToken cancellationToken) =>
        new()
        {
            MD5Digest = _sendsDigest ? await DigestAsync(content, cancellationToken) : null,
            BucketName = _bucket,
            Key = path,
            InputStream = content,
            AutoCloseStream = false,
            UseChunkEncoding = false,
            ContentType = "application/octet-stream",
            ServerSideEncryptionMethod = _encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = _kmsKey,
            CannedACL = _acl,
        };
}
