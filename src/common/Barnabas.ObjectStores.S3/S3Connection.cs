using System.Net;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.ObjectStores.S3;

/// <summary>
/// The client of one bucket. Every failure is an <see cref="IOException"/>, and a <see cref="StoreSetupException"/> if the settings cause it. A call throws an
/// <see cref="InvalidDataException"/> for any other failure that a retry cannot resolve. Thread-safe.
/// </summary>
internal sealed class S3Connection : IDisposable
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(30);

    // An endpoint that has never responded is more likely to be wrong than down.
    private static readonly TimeSpan FirstContactTime = TimeSpan.FromSeconds(10);

    private readonly RemoteCalls _calls;
    private readonly S3Remedies _remedies;
    private readonly Lock _lock = new();
    private long? _loggedAt;
    private volatile bool _hasResponded;

    public S3Connection(S3Options options, TimeProvider time, ILogger logger)
    {
        (Options, Time, Logger, _remedies) = (options, time, logger, new(options));
        // The SDK passes on whatever its parsers throw for a response that is not from S3.
        _calls = new(Name, static error => error is not OutOfMemoryException, Describe);
        var config = new AmazonS3Config
        {
            ForcePathStyle = options.UsesPathStyle,
            MaxErrorRetry = options.Retries,
            BufferSize = WatchedStream.WriteBytes,
            HttpClientFactory = new S3HttpClients(options, time),
            // Many S3-compatible servers reject the trailing checksums that the SDK sends by default.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (options.ServiceUrl is { } url)
            (config.ServiceURL, config.AuthenticationRegion) = (url, options.Region);
        else
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(options.Region);
        Client = options.SignsPayloads ? new AmazonS3Client(options.Credentials, config) : new UnsignedPayloadClient(options.Credentials, config);
    }

    /// <summary>The SDK's client. Use it only within <see cref="RunAsync"/>.</summary>
    public AmazonS3Client Client { get; }

    public S3Options Options { get; }

    public TimeProvider Time { get; }

    public ILogger Logger { get; }

    public string Bucket => Options.Bucket;

    public string Name => $"s3://{Bucket}";

    public async Task<T> RunAsync<T>(
        string action,
        string key,
        Func<CancellationToken, Task<T>> call,
        CancellationToken cancellationToken,
        bool isConditional = false
    )
    {
        // An HTTP client or a proxy could resolve the dots, and address another prefix or bucket.
        if (key.Split('/').Contains(".."))
            throw new IOException($"Failed to {action} {Name}/{key}: the key contains \"..\"", new InvalidDataException());
        await Task.Yield();
        await Options.Credentials.RefreshAsync(Time, cancellationToken);
        try
        {
            var result = await _calls.RunAsync(action, key, call, cancellationToken);
            _hasResponded = true;
            return result;
        }
        catch (IOException error) when (error.InnerException is { } cause)
        {
            if (cause is AmazonServiceException { StatusCode: > 0 })
                _hasResponded = true;
            if (_remedies.Find(cause, isConditional) is { } remedy)
            {
                var isArchived = cause is AmazonServiceException { ErrorCode: "InvalidObjectState" };
                throw new StoreSetupException($"{error.Message.TrimEnd('.')}. {remedy}", cause) { IsArchivedObject = isArchived };
            }
            throw;
        }
    }

    /// <summary>Runs a call that only reads, and retries transient failures.</summary>
    public Task<T> ReadAsync<T>(string action, string key, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        RetryAsync(() => RunAsync(action, key, call, cancellationToken), Options.ReadRetryTime, static () => 0, cancellationToken);

    /// <summary>Repeats an attempt with exponential backoff while it fails with transient errors.</summary>
    /// <param name="attempt">Calls <see cref="RunAsync"/>.</param>
    /// <param name="retryTime">The time from the first failure until the last retry.</param>
    /// <param name="progress">Returns a number whose increase restarts that time and the backoff.</param>
    /// <param name="cancellationToken">Cancels the attempts.</param>
    public async Task<T> RetryAsync<T>(Func<Task<T>> attempt, TimeSpan retryTime, Func<long> progress, CancellationToken cancellationToken)
    {
        var (failures, failedAt, reached) = (0, 0L, 0L);
        while (true)
        {
            try
            {
                return await attempt();
            }
            catch (IOException error) when (error is not (StoreSetupException or { InnerException: InvalidDataException }))
            {
                if (failures == 0 || progress() > reached)
                    (failures, failedAt, reached) = (0, Time.GetTimestamp(), progress());
                var isReachable = _hasResponded || reached > 0;
                var remaining = (isReachable || retryTime < FirstContactTime ? retryTime : FirstContactTime) - Time.GetElapsedTime(failedAt);
                if (remaining <= TimeSpan.Zero)
                    throw;
                LogRetry(error, remaining);
                var backoff = ExponentialBackoff.After(++failures, InitialBackoff, MaxBackoff);
                await Task.Delay(backoff < remaining ? backoff : remaining, Time, cancellationToken);
            }
        }
    }

    public void Dispose() => Client.Dispose();

    // The SDK's inner exception for an error response has only its class name as its message.
    private static string? Describe(Exception error)
    {
        if (error is not AmazonServiceException { InnerException: HttpErrorResponseException { Response: var response } } failure)
            return null;
        const string header = "x-amz-bucket-region";
        var isRedirect = failure.StatusCode is HttpStatusCode.MovedPermanently or HttpStatusCode.BadRequest && response.IsHeaderPresent(header);
        var region = isRedirect ? $". The bucket is in the region {response.GetHeaderValue(header)}" : "";
        return $"HTTP {(int)failure.StatusCode}: {failure.Message.TrimEnd('.')}{region}";
    }

    private void LogRetry(IOException error, TimeSpan remaining)
    {
        lock (_lock)
        {
            if (_loggedAt is { } loggedAt && Time.GetElapsedTime(loggedAt) < LogInterval)
                return;
            _loggedAt = Time.GetTimestamp();
        }
        S3LogMessages.Retrying(Logger, error.Message.TrimEnd('.'), (long)Math.Ceiling(remaining.TotalSeconds));
    }
}
