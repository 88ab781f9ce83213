using Amazon.S3;
using Amazon.S3.Model;

namespace Barnabas.ObjectStores.S3;

/// <summary>One multipart upload. It needs only the permission s3:PutObject. The caller aborts it after a failure. Not thread-safe.</summary>
/// <param name="s3">The bucket.</param>
/// <param name="uploads">The bucket's uploads.</param>
/// <param name="key">The object.</param>
/// <param name="usesCrc">Whether to try CRC32C checksums. Some servers support them only for a whole object.</param>
internal sealed class MultipartUpload(S3Connection s3, S3Uploads uploads, string key, bool usesCrc)
{
    private const int MaxParts = 10_000;

    // A failure discards all parts, so they are retried for longer than other requests.
    private static readonly TimeSpan RetryTime = TimeSpan.FromMinutes(2);

    private bool _usesCrc = usesCrc;

    /// <summary>The upload's ID; empty until it has started.</summary>
    public string Id { get; private set; } = "";

    public async Task StartAsync(InitiateMultipartUploadRequest request, CancellationToken cancellationToken) =>
        Id = await s3.RunAsync("write", key, token => InitiateAsync(request, token), cancellationToken);

    /// <summary>Sends the parts in order, retries each, and completes the upload.</summary>
    public async Task WriteAsync(Stream content, UploadQueue.Upload turn, CancellationToken cancellationToken)
    {
        var partBytes = Math.Max(s3.Options.PartBytes, (content.Length / MaxParts) + 1);
        List<PartETag> parts = [];
        for (var start = 0L; start < content.Length; start += partBytes)
        {
            if (start > 0)
                await turn.WaitAsync(content.Length - start, cancellationToken);
            var part = new UploadStream(content, start, Math.Min(partBytes, content.Length - start), turn.OnSent);
            parts.Add(await s3.RetryAsync(() => SendAsync(parts.Count + 1, part, cancellationToken), RetryTime, static () => 0, cancellationToken));
        }

        await s3.RetryAsync(() => RunAsync(token => CompleteAsync(parts, token), null, cancellationToken), RetryTime, static () => 0, cancellationToken);
    }

    /// <summary>Sends one part, with only the SDK's retries.</summary>
    public Task<PartETag> SendAsync(int number, UploadStream part, CancellationToken cancellationToken) =>
        RunAsync(token => SendPartAsync(number, part, token), part, cancellationToken);

    private static string Confirmed(string? tag) => string.IsNullOrEmpty(tag) ? throw new IOException("the server did not confirm the upload") : tag;

    private Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call, UploadStream? part, CancellationToken cancellationToken)
    {
        return s3.RunAsync("write", key, CallAsync, cancellationToken);

        async Task<T> CallAsync(CancellationToken token)
        {
            try
            {
                return await call(token);
            }
            catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchUpload")
            {
                throw new InvalidDataException("the server no longer has the multipart upload");
            }
            catch (Exception) when (part?.Failure is { } failure)
            {
                throw new InvalidDataException(failure.Message, failure);
            }
        }
    }

    private async Task<string> InitiateAsync(InitiateMultipartUploadRequest request, CancellationToken cancellationToken)
    {
        try
        {
            request.ChecksumAlgorithm = _usesCrc ? ChecksumAlgorithm.CRC32C : null;
            var response = await s3.Client.InitiateMultipartUploadAsync(request, cancellationToken);
            return string.IsNullOrEmpty(response.UploadId) ? throw new NotSupportedException("the server did not return an upload ID") : response.UploadId;
        }
        catch (AmazonS3Exception error) when (_usesCrc && S3Uploads.MayRejectChecksum(error))
        {
            _usesCrc = false;
            return await InitiateAsync(request, cancellationToken);
        }
    }

    private async Task<PartETag> SendPartAsync(int number, UploadStream part, CancellationToken cancellationToken)
    {
        if (_usesCrc && await TrySendWithCrcAsync(number, part, cancellationToken) is { } verified)
            return verified;
        _usesCrc = false;
        var request = uploads.Requests.Part(key, Id, number, part);
        request.MD5Digest = await uploads.DigestAsync(part, cancellationToken);
        return new(number, Confirmed((await s3.Client.UploadPartAsync(request, cancellationToken)).ETag));
    }

    // Returns null if the server ignores or rejects the checksum header.
    private async Task<PartETag?> TrySendWithCrcAsync(int number, UploadStream part, CancellationToken cancellationToken)
    {
        var request = uploads.Requests.Part(key, Id, number, part);
        var checksum = request.ChecksumCRC32C = await part.ComputeCrc32CAsync(cancellationToken);
        try
        {
            var response = await s3.Client.UploadPartAsync(request, cancellationToken);
            return S3Uploads.IsVerified(checksum, response.ChecksumCRC32C) ? new(number, Confirmed(response.ETag)) { ChecksumCRC32C = checksum } : null;
        }
        catch (AmazonS3Exception error) when (S3Uploads.MayRejectChecksum(error))
        {
            return null;
        }
    }

    // S3 can report a failure in the body of a 200 response.
    private async Task<string> CompleteAsync(List<PartETag> parts, CancellationToken cancellationToken)
    {
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = s3.Bucket,
            Key = key,
            UploadId = Id,
            PartETags = parts,
        };
        return Confirmed((await s3.Client.CompleteMultipartUploadAsync(request, cancellationToken)).ETag);
    }
}
