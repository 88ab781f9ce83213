using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Barnabas.ObjectStores;

/// <summary>An S3 bucket. The server must support conditional writes (<c>If-None-Match</c>). A move is a server-side copy and a delete.</summary>
internal sealed class S3Store : IObjectStore
{
    // The size that the deadline of a move or of an upload's completion allows for.
    private const long CopyAllowanceBytes = 64 << 20;
    private const string DigestKey = "x-amz-meta-barnabas-sha256";

    private readonly AmazonS3Client _client;
    private readonly RemoteCalls _calls;
    private readonly string _bucket;
    private readonly ServerSideEncryptionMethod? _encryption;
    private readonly string? _kmsKey;
    private readonly S3CannedACL? _acl;
    private readonly bool _sendsDigest;
    private volatile bool _isDeleteDenied;

    public S3Store(S3Options options, TimeProvider time)
    {
        (_bucket, _kmsKey, _sendsDigest) = (options.Bucket, options.KmsKey, options.SendsDigest);
        _calls = new RemoteCalls($"s3://{_bucket}", time, error => error is AmazonServiceException or AmazonClientException, S3Clients.Describe);
        _encryption = options.Encryption is null ? null : ServerSideEncryptionMethod.FindValue(options.Encryption);
        _acl = options.CannedAcl is null ? null : S3CannedACL.FindValue(options.CannedAcl);
        var config = S3Clients.CreateConfig(options);
        _client = S3Credentials.Create(options) is { } credentials ? new AmazonS3Client(credentials, config) : new AmazonS3Client(config);
    }

    public async Task<IReadOnlyList<string>> ListAfterAsync(string directory, string after, int limit, CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request
        {
            BucketName = _bucket,
            Prefix = directory + "/",
            StartAfter = $"{directory}/{after}",
            MaxKeys = limit,
        };
        var names = new List<string>();
        do
        {
            var page = await _calls.RunAsync("list", directory, 0, token => _client.ListObjectsV2Async(request, token), cancellationToken);
            names.AddRange((page.S3Objects ?? []).Select(item => item.Key[request.Prefix.Length..]));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        } while (request.ContinuationToken is not null && names.Count < limit);
        return [.. names.Take(limit)];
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

    public async Task<long?> SizeAsync(string path, CancellationToken cancellationToken) => (await InspectAsync(path, cancellationToken))?.Size;

    public Task<ObjectInfo?> InspectAsync(string path, CancellationToken cancellationToken) =>
        _calls.RunAsync<ObjectInfo?>(
            "inspect",
            path,
            0,
            async token =>
            {
                try
                {
                    var found = await _client.GetObjectMetadataAsync(_bucket, path, token);
                    return new(found.ContentLength, found.ETag, found.Metadata[DigestKey]);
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

    public async Task<PendingUpload> UploadAsync(string path, Stream content, string digest, CancellationToken cancellationToken)
    {
        var start = new InitiateMultipartUploadRequest
        {
            BucketName = _bucket,
            Key = path,
            ContentType = "application/octet-stream",
            ServerSideEncryptionMethod = _encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = _kmsKey,
            CannedACL = _acl,
            Metadata = { [DigestKey] = digest },
        };
        var id = (await _calls.RunAsync("write", path, 0, token => _client.InitiateMultipartUploadAsync(start, token), cancellationToken)).UploadId;
        try
        {
            var part = new UploadPartRequest
            {
                BucketName = _bucket,
                Key = path,
                UploadId = id,
                PartNumber = 1,
                PartSize = content.Length,
                InputStream = content,
                UseChunkEncoding = false,
                MD5Digest = _sendsDigest ? await DigestAsync(content, cancellationToken) : null,
            };
            return new(id, (await _calls.RunAsync("write", path, content.Length, token => _client.UploadPartAsync(part, token), cancellationToken)).ETag);
        }
        catch (IOException error)
        {
            await FailedWrites.CleanUpAsync(AbortAsync(path, id, cancellationToken), error);
            throw;
        }
    }

    public Task<bool> TryCompleteAsync(string path, PendingUpload upload, string? replacedVersion, CancellationToken cancellationToken)
    {
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = _bucket,
            Key = path,
            UploadId = upload.Id,
            PartETags = [new(1, upload.PartTag)],
            IfMatch = replacedVersion,
            IfNoneMatch = replacedVersion is null ? "*" : null,
        };
        return _calls.RunAsync("publish", path, CopyAllowanceBytes, CompleteAsync, cancellationToken);

        async Task<bool> CompleteAsync(CancellationToken token)
        {
            try
            {
                // S3 can report a failure in the body of a 200 response.
                var response = await _client.CompleteMultipartUploadAsync(request, token);
                return string.IsNullOrEmpty(response.ETag) ? throw new IOException("the server did not confirm the upload") : true;
            }
            catch (AmazonS3Exception error) when (error is { StatusCode: HttpStatusCode.PreconditionFailed } or { ErrorCode: "NoSuchUpload" or "NoSuchKey" })
            {
                return false;
            }
        }
    }

    public Task AbortAsync(string path, string uploadId, CancellationToken cancellationToken) =>
        TryRemoveAsync("abort the upload of", path, token => _client.AbortMultipartUploadAsync(_bucket, path, uploadId, token), cancellationToken);

    // After the first denial, no further requests are sent, because each one would appear in the account's audit log.
    public async Task DeleteAsync(string path, CancellationToken cancellationToken)
    {
        if (!_isDeleteDenied && !await TryRemoveAsync("delete", path, token => _client.DeleteObjectAsync(_bucket, path, token), cancellationToken))
            _isDeleteDenied = true;
    }

    public void Dispose() => _client.Dispose();

    // Returns false if access is denied.
    private Task<bool> TryRemoveAsync(string action, string path, Func<CancellationToken, Task> remove, CancellationToken cancellationToken) =>
        _calls.RunAsync(
            action,
            path,
            0,
            async token =>
            {
                try
                {
                    await remove(token);
                    return true;
                }
                catch (AmazonS3Exception error) when (error.ErrorCode is "AccessDenied" or "NoSuchUpload" or "MethodNotAllowed")
                {
                    return error.ErrorCode == "NoSuchUpload";
                }
            },
            cancellationToken
        );

    private Task<byte[]?> GetAsync(string path, ByteRange? range, CancellationToken cancellationToken) =>
        _calls.RunAsync<byte[]?>(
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
                catch (AmazonS3Exception error) when (error.ErrorCode is "NoSuchKey" or "InvalidObjectState")
                {
                    return error.ErrorCode == "NoSuchKey" ? null : [];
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
