using System.Net;
using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Logging;

namespace Barnabas.ObjectStores.S3;

/// <summary>
/// An S3 bucket. A move is a server-side copy and a delete. The methods whose names start with "Try" need a server with conditional writes. Creating the
/// store sends no request.
/// </summary>
internal sealed class S3Store : IObjectStore, IRangedStore
{
    private const string DigestKey = "x-amz-meta-barnabas-sha256";

    private readonly S3Connection _s3;
    private readonly S3Uploads _uploads;
    private volatile bool _isDeleteDenied;

    public S3Store(S3Options options, TimeProvider time, ILogger logger)
    {
        _s3 = new(options, time, logger);
        _uploads = new(_s3);
    }

    public string NameOf(string path) => $"{_s3.Name}/{path}";

    public async Task<IReadOnlyList<string>> ListAfterAsync(string directory, string after, int limit, CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request { StartAfter = $"{directory}/{after}", MaxKeys = limit };
        return [.. (await ListAsync(directory, request, limit, cancellationToken)).Take(limit).Select(static entry => entry.Name)];
    }

    public async Task<IReadOnlyList<StoreEntry>> ListAsync(string directory, CancellationToken cancellationToken) =>
        await ListAsync(directory, new() { Delimiter = "/" }, int.MaxValue, cancellationToken);

    public Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken)
    {
        var download = new S3Download(_s3, path, 0, buffers: null);
        return ReadUnlessArchivedAsync(download, _ => download.Content, cancellationToken);
    }

    public Task<byte[]?> ReadRangeAsync(string path, long offset, int count, CancellationToken cancellationToken)
    {
        var content = new byte[count];
        return ReadUnlessArchivedAsync(new(_s3, path, offset, [content]), length => length == count ? content : content[..length], cancellationToken);
    }

    public Task<int?> ReadIntoAsync(string path, long position, IReadOnlyList<Memory<byte>> buffers, CancellationToken cancellationToken) =>
        ReadIntoAsync(path, position, buffers, static _ => { }, cancellationToken);

    public async Task<int?> ReadIntoAsync(
        string path,
        long position,
        IReadOnlyList<Memory<byte>> buffers,
        Action<int> received,
        CancellationToken cancellationToken
    )
    {
        if (buffers.All(static buffer => buffer.IsEmpty))
            return await SizeAsync(path, cancellationToken) is null ? null : 0;
        return await new S3Download(_s3, path, position, buffers) { Received = received }.RunAsync(cancellationToken);
    }

    public Task<long?> SizeAsync(string path, CancellationToken cancellationToken)
    {
        return _s3.ReadAsync("inspect", path, FindSizeAsync, cancellationToken);

        async Task<long?> FindSizeAsync(CancellationToken token)
        {
            try
            {
                return (await HeadAsync(path, token)).Size;
            }
            catch (AmazonS3Exception error) when (error.StatusCode < HttpStatusCode.InternalServerError)
            {
                // The response to a HEAD has no error code. That of a GET distinguishes a missing object from a missing bucket.
                return await new S3Download(_s3, path, 0, [new byte[1]]).RequestAsync(token) is null ? null : (await HeadAsync(path, token)).Size;
            }
        }
    }

    public Task<ObjectInfo?> InspectAsync(string path, CancellationToken cancellationToken)
    {
        return _s3.ReadAsync("inspect", path, FindAsync, cancellationToken);

        async Task<ObjectInfo?> FindAsync(CancellationToken token)
        {
            try
            {
                return await HeadAsync(path, token);
            }
            catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.NotFound)
            {
                return null;
            }
        }
    }

    public Task WriteAsync(string path, Stream content, CancellationToken cancellationToken) => _uploads.WriteAsync(path, content, cancellationToken);

    public Task<bool> TryCreateAsync(string path, byte[] content, CancellationToken cancellationToken)
    {
        return _s3.RunAsync("create", path, CreateAsync, cancellationToken, isConditional: true);

        async Task<bool> CreateAsync(CancellationToken token)
        {
            var stream = new UploadStream(new MemoryStream(content), 0, content.Length, static _ => { });
            var request = _uploads.Requests.Put(path, stream);
            (request.IfNoneMatch, request.MD5Digest) = ("*", await _uploads.DigestAsync(stream, token));
            try
            {
                await _s3.Client.PutObjectAsync(request, token);
                return true;
            }
            catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.PreconditionFailed)
            {
                return false;
            }
        }
    }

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

        var isFree = await InspectAsync(target, cancellationToken) is null;
        var isCopied = isFree && await TryCopyAsync(source, target, cancellationToken);
        await DeleteAsync(reservation, cancellationToken);
        if (isCopied)
            await DeleteAsync(source, cancellationToken);
        return isFree;
    }

    public Task<PendingUpload> UploadAsync(string path, Stream content, string digest, CancellationToken cancellationToken)
    {
        var start = _uploads.Requests.Initiate(path);
        start.Metadata[DigestKey] = digest;
        return _uploads.StageAsync(start, content, cancellationToken);
    }

    public Task<bool> TryCompleteAsync(string path, PendingUpload upload, string? replacedVersion, CancellationToken cancellationToken)
    {
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = _s3.Bucket,
            Key = path,
            UploadId = upload.Id,
            PartETags = [new(1, upload.PartTag)],
            IfMatch = replacedVersion,
            IfNoneMatch = replacedVersion is null ? "*" : null,
        };
        return _s3.RunAsync("publish", path, CompleteAsync, cancellationToken, isConditional: true);

        async Task<bool> CompleteAsync(CancellationToken token)
        {
            try
            {
                // S3 can report a failure in the body of a 200 response.
                var response = await _s3.Client.CompleteMultipartUploadAsync(request, token);
                return string.IsNullOrEmpty(response.ETag) ? throw new IOException("the server did not confirm the upload") : true;
            }
            catch (AmazonS3Exception error)
                when (error is { StatusCode: HttpStatusCode.PreconditionFailed } or { ErrorCode: "NoSuchUpload" or "NoSuchKey" or "ConditionalRequestConflict" }
                )
            {
                // After a conflict, S3 never completes this upload.
                return false;
            }
        }
    }

    public Task AbortAsync(string path, string uploadId, CancellationToken cancellationToken) => _uploads.AbortAsync(path, uploadId, cancellationToken);

    // After a tolerated denial, no further requests are sent, because each one would appear in the account's audit log.
    public async Task DeleteAsync(string path, CancellationToken cancellationToken)
    {
        if (!_isDeleteDenied && !await _s3.RunAsync("delete", path, TryDeleteAsync, cancellationToken))
            _isDeleteDenied = true;

        async Task<bool> TryDeleteAsync(CancellationToken token)
        {
            try
            {
                await _s3.Client.DeleteObjectAsync(_s3.Bucket, path, token);
                return true;
            }
            catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
            {
                return true;
            }
            catch (AmazonS3Exception error) when (_s3.Options.IsDeleteOptional && error.ErrorCode is "AccessDenied" or "MethodNotAllowed")
            {
                return false;
            }
        }
    }

    public void Dispose() => _s3.Dispose();

    private static async Task<byte[]?> ReadUnlessArchivedAsync(S3Download download, Func<int, byte[]> contentOf, CancellationToken cancellationToken)
    {
        try
        {
            return await download.RunAsync(cancellationToken) is { } length ? contentOf(length) : null;
        }
        catch (IOException error) when (error.InnerException is AmazonS3Exception { ErrorCode: "InvalidObjectState" })
        {
            return [];
        }
    }

    private async Task<ObjectInfo> HeadAsync(string path, CancellationToken cancellationToken)
    {
        var found = await _s3.Client.GetObjectMetadataAsync(_s3.Bucket, path, cancellationToken);
        return new(found.ContentLength, found.ETag, found.Metadata[DigestKey]);
    }

    private async Task<List<StoreEntry>> ListAsync(string directory, ListObjectsV2Request request, int limit, CancellationToken cancellationToken)
    {
        var prefix = directory.Length == 0 || directory.EndsWith('/') ? directory : directory + "/";
        (request.BucketName, request.Prefix) = (_s3.Bucket, prefix);
        var entries = new List<StoreEntry>();
        do
        {
            var page = await _s3.ReadAsync("list", directory, token => _s3.Client.ListObjectsV2Async(request, token), cancellationToken);
            // Some tools create an empty object with the name of a directory.
            var keys = (page.S3Objects ?? []).Select(static item => item.Key).Where(key => key.Length > prefix.Length);
            entries.AddRange(keys.Select(key => new StoreEntry(key[prefix.Length..], false)));
            entries.AddRange((page.CommonPrefixes ?? []).Where(key => key.Length > prefix.Length).Select(key => new StoreEntry(key[prefix.Length..^1], true)));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        } while (request.ContinuationToken is not null && entries.Count < limit);
        return entries;
    }

    // False if the source does not exist.
    private Task<bool> TryCopyAsync(string source, string target, CancellationToken cancellationToken)
    {
        return _s3.RunAsync("publish", target, CopyAsync, cancellationToken);

        async Task<bool> CopyAsync(CancellationToken token)
        {
            try
            {
                // S3 can report a failed copy in the body of a 200 response.
                var response = await _s3.Client.CopyObjectAsync(_uploads.Requests.Copy(source, target), token);
                return string.IsNullOrEmpty(response.ETag) ? throw new IOException("the server did not confirm the copy") : true;
            }
            catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
            {
                return false;
            }
        }
    }
}
