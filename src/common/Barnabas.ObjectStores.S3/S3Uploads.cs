using System.Collections.Concurrent;
using System.Net;
using Amazon.S3;
using Amazon.S3.Model;

namespace Barnabas.ObjectStores.S3;

/// <summary>
/// Writes objects: small ones with one PUT, and large ones in parts, or with one PUT if the server rejects that. The server verifies a checksum of each
/// request. The content is streamed from its source. Thread-safe.
/// </summary>
internal sealed class S3Uploads(S3Connection s3)
{
    private const int MaxPendingAborts = 1000;

    // Shorter than the time for which a stopping broker waits for its uploads.
    private static readonly TimeSpan CancelledAbortTimeout = TimeSpan.FromSeconds(2);

    private readonly UploadQueue _queue = new(s3.Name, s3.Time, s3.Logger);
    private readonly ConcurrentQueue<(string Key, string Id)> _pendingAborts = new();
    private volatile bool _usesCrc = s3.Options is { SignsPayloads: false, SendsDigest: false };
    private volatile bool _usesMultipart = true;
    private int _hasUsedMultipart;

    public S3Requests Requests { get; } = new(s3.Options);

    /// <summary>Whether an error can mean that the server does not support the checksum header.</summary>
    public static bool MayRejectChecksum(AmazonS3Exception error) => error.ErrorCode is "NotImplemented" or "InvalidArgument" or "InvalidRequest";

    /// <summary>Whether the server has verified a request by the checksum that it returned, instead of ignoring the header.</summary>
    public static bool IsVerified(string sent, string? returned) =>
        !string.IsNullOrEmpty(returned) && (returned == sent ? true : throw new IOException("the server computed a different checksum"));

    public async Task WriteAsync(string key, Stream content, CancellationToken cancellationToken)
    {
        using var turn = _queue.Add(content.Length, content as ObservedContent);
        var isMultipart = _usesMultipart && content.Length > s3.Options.PartBytes;
        IOException? rejection = null;
        if (isMultipart && (rejection = await TryWritePartsAsync(key, content, turn, cancellationToken)) is null)
            return;

        await turn.WaitAsync(content.Length, cancellationToken);
        await s3.RunAsync("write", key, token => PutAsync(key, new(content, 0, content.Length, turn.OnSent), token), cancellationToken);
        // Only a successful PUT shows that the rejection applies to multipart uploads alone.
        if (rejection is not null && _usesMultipart)
        {
            _usesMultipart = false;
            S3LogMessages.MultipartRejected(s3.Logger, rejection.Message.TrimEnd('.'));
        }
    }

    /// <summary>Starts a multipart upload and sends the content as its only part.</summary>
    public async Task<PendingUpload> StageAsync(InitiateMultipartUploadRequest start, Stream content, CancellationToken cancellationToken)
    {
        using var turn = _queue.Add(content.Length);
        await turn.WaitAsync(content.Length, cancellationToken);
        var upload = new MultipartUpload(s3, this, start.Key, usesCrc: false);
        await upload.StartAsync(start, cancellationToken);
        try
        {
            var part = new UploadStream(content, 0, content.Length, turn.OnSent);
            return new(upload.Id, (await upload.SendAsync(1, part, cancellationToken)).ETag);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            await DiscardAsync(start.Key, upload.Id, cancellationToken);
            throw;
        }
    }

    /// <summary>Aborts a multipart upload, and logs a warning if that is denied.</summary>
    public async Task AbortAsync(string key, string id, CancellationToken cancellationToken)
    {
        try
        {
            await s3.RunAsync("abort the upload of", key, token => s3.Client.AbortMultipartUploadAsync(s3.Bucket, key, id, token), cancellationToken);
        }
        catch (IOException error) when (error.InnerException is AmazonS3Exception { ErrorCode: "NoSuchUpload" or "AccessDenied" or "MethodNotAllowed" } cause)
        {
            if (cause.ErrorCode != "NoSuchUpload")
                S3LogMessages.UploadNotAborted(s3.Logger, id, $"{s3.Name}/{key}", "s3:AbortMultipartUpload was denied");
        }
    }

    /// <summary>Returns the Content-MD5 of a request that has no CRC32C, or null if its signature suffices. Rewinds the stream.</summary>
    public async Task<string?> DigestAsync(UploadStream content, CancellationToken cancellationToken)
    {
        content.Position = 0;
        return s3.Options is { SignsPayloads: true, SendsDigest: false } ? null : await content.ComputeMd5Async(cancellationToken);
    }

    private static bool MayRejectMultipart(IOException error) =>
        error.InnerException
            is NotSupportedException
                or AmazonS3Exception { StatusCode: HttpStatusCode.MethodNotAllowed or HttpStatusCode.NotImplemented or HttpStatusCode.RequestEntityTooLarge }
                or AmazonS3Exception { ErrorCode: "AccessDenied" or "NotImplemented" or "InvalidArgument" or "InvalidRequest" or "MalformedXML" }
                or AmazonS3Exception { ErrorCode: "InvalidPart" or "EntityTooSmall" or "EntityTooLarge" or "KMS.AccessDeniedException" };

    // Returns the failure if one PUT may succeed instead, and null if the object has been written.
    private async Task<IOException?> TryWritePartsAsync(string key, Stream content, UploadQueue.Upload turn, CancellationToken cancellationToken)
    {
        var upload = new MultipartUpload(s3, this, key, _usesCrc);
        try
        {
            await turn.WaitAsync(content.Length, cancellationToken);
            await upload.StartAsync(Requests.Initiate(key), cancellationToken);
            if (Interlocked.Exchange(ref _hasUsedMultipart, 1) == 0)
                S3LogMessages.MultipartStarted(s3.Logger, s3.Name);
            await upload.WriteAsync(content, turn, cancellationToken);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            if (upload.Id.Length > 0)
                await DiscardAsync(key, upload.Id, cancellationToken);
            if (error is IOException failure && MayRejectMultipart(failure))
                return failure;
            throw;
        }

        // The outage that failed an upload has usually failed its abort too.
        for (var count = _pendingAborts.Count; count > 0 && _pendingAborts.TryDequeue(out var pending); count--)
            await DiscardAsync(pending.Key, pending.Id, cancellationToken);
        return null;
    }

    // Aborts an upload even if the caller has been cancelled. A failure is logged, and does not hide that of the upload.
    private async Task DiscardAsync(string key, string id, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, s3.Time);
        await using var registration = cancellationToken.Register(() => timeout.CancelAfter(CancelledAbortTimeout));
        try
        {
            await AbortAsync(key, id, timeout.Token);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            S3LogMessages.UploadNotAborted(s3.Logger, id, $"{s3.Name}/{key}", error is IOException ? error.Message.TrimEnd('.') : "the abort timed out");
            if (error is not StoreSetupException && _pendingAborts.Count < MaxPendingAborts)
                _pendingAborts.Enqueue((key, id));
        }
    }

    private async Task<bool> PutAsync(string key, UploadStream content, CancellationToken cancellationToken)
    {
        if (_usesCrc && await TryPutWithCrcAsync(key, content, cancellationToken))
            return true;
        var request = Requests.Put(key, content);
        request.MD5Digest = await DigestAsync(content, cancellationToken);
        if (string.IsNullOrEmpty((await s3.Client.PutObjectAsync(request, cancellationToken)).ETag))
            throw new IOException("the server did not confirm the upload");
        _usesCrc = false;
        return true;
    }

    // Returns false if the server ignores or rejects the checksum header.
    private async Task<bool> TryPutWithCrcAsync(string key, UploadStream content, CancellationToken cancellationToken)
    {
        var request = Requests.Put(key, content);
        var checksum = request.ChecksumCRC32C = await content.ComputeCrc32CAsync(cancellationToken);
        try
        {
            return IsVerified(checksum, (await s3.Client.PutObjectAsync(request, cancellationToken)).ChecksumCRC32C);
        }
        catch (AmazonS3Exception error) when (MayRejectChecksum(error))
        {
            return false;
        }
    }
}
