using System.Text.Json;
using Barnabas.Configuration.Security;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Security.OAuth;

/// <summary>The <c>sasl.oauthbearer.jwks.endpoint.</c> settings.</summary>
internal sealed record JwksOptions(Uri Address, TimeSpan Refresh, TimeSpan MinBackoff, TimeSpan MaxBackoff)
{
    public ProviderTls Tls { get; init; } = ProviderTls.Default;

    /// <summary>The address without credentials.</summary>
    public override string ToString() => UrlCredentials.Hide(Address.OriginalString);
}

/// <summary>
/// Caches the signing keys of one OAuth provider. A timer refreshes them, with at most one download in flight. A login with a known key never waits. An
/// unknown key id suggests a key rotation and triggers an early refresh. Because any client can send an unknown id, early refreshes happen at most every
/// ten seconds, and never while the provider is failing. Thread-safe.
/// </summary>
internal sealed class JwksCache(JwksOptions options, TimeProvider time, ILogger logger) : IDisposable
{
    private const int MaxBytes = 1024 * 1024;
    private static readonly TimeSpan MinExpeditedInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MinTimerDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromDays(30);

    // Java clients do not retry a failed login, so the first token of a new key waits briefly for a responsive provider.
    private static readonly TimeSpan RotationWait = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly HttpClient _http = new(options.Tls.CreateHandler(time, logger)) { MaxResponseContentBufferSize = MaxBytes, Timeout = FetchTimeout };

    private volatile ProviderKeys? _keys;
    private volatile string? _failure;
    private ITimer? _timer;
    private TaskCompletionSource? _inFlight;
    private long _lastStarted;
    private TimeSpan _backoff;
    private bool _isDisposed;

    public JwksOptions Options => options;

    /// <summary>Starts the first download, unless it has already started.</summary>
    public void Start()
    {
        lock (_lock)
        {
            if (_timer is not null || _isDisposed)
                return;
            _timer = time.CreateTimer(_ => Refresh(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            Refresh();
        }
    }

    /// <summary>Returns the provider's current keys. The result may not contain the requested key id.</summary>
    /// <exception cref="SaslException">No download has succeeded yet.</exception>
    public async ValueTask<ProviderKeys> GetAsync(string keyId, CancellationToken cancellation)
    {
        if (_keys is { } known && known.Has(keyId))
            return known;
        if (Expedite() is var (download, wait) && wait > TimeSpan.Zero)
        {
            using var expired = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            await Task.WhenAny(download, Task.Delay(wait, time, expired.Token));
            await expired.CancelAsync();
            cancellation.ThrowIfCancellationRequested();
        }
        return _keys ?? throw new SaslException($"The keys of the provider could not be fetched: {_failure ?? "the download is still in progress"}");
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _timer?.Dispose();
        }
        _http.Dispose();
    }

    /// <returns>The download in flight and how long a login may wait for it; null if there is none.</returns>
    private (Task Download, TimeSpan Wait)? Expedite()
    {
        lock (_lock)
        {
            Start();
            if (_failure is null && time.GetElapsedTime(_lastStarted) >= MinExpeditedInterval)
                Refresh();
            var isFirst = _keys is null && _failure is null;
            return _inFlight is null ? null : (_inFlight.Task, (isFirst ? FetchTimeout : RotationWait) - time.GetElapsedTime(_lastStarted));
        }
    }

    private void Refresh()
    {
        lock (_lock)
        {
            if (_inFlight is not null || _isDisposed)
                return;
            _lastStarted = time.GetTimestamp();
            _inFlight = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = DownloadAsync(_inFlight);
        }
    }

    private async Task DownloadAsync(TaskCompletionSource done)
    {
        // The caller holds the lock and may be a request thread.
        await Task.Yield();
        string? failure = "an unexpected error occurred";
        try
        {
            var keys = ProviderKeys.Parse(options.Address.IsFile ? await ReadFileAsync() : await _http.GetByteArrayAsync(options.Address));
            if (keys.Faults.Length > 0 && keys.Faults != _keys?.Faults)
                SecurityLogMessages.KeysLeftOut(logger, options, keys.Faults);
            (_keys, failure) = (keys, null);
        }
        catch (Exception e)
            when (e
                    is HttpRequestException
                        or IOException
                        or JsonException
                        or UnauthorizedAccessException
                        or OperationCanceledException
                        or ObjectDisposedException
            )
        {
            failure = ProviderErrors.Describe(e);
        }
        finally
        {
            ScheduleNext(failure);
            done.SetResult();
        }
    }

    private void ScheduleNext(string? failure)
    {
        lock (_lock)
        {
            _inFlight = null;
            if (_isDisposed)
                return;
            if (failure is not null)
            {
                var doubled = Clamp(_backoff) * 2;
                _backoff =
                    _failure is null ? options.MinBackoff
                    : doubled < options.MaxBackoff ? doubled
                    : options.MaxBackoff;
            }
            // Once per cause, not with every retry.
            var isNewFailure = failure != _failure;
            _failure = failure;
            _timer!.Change(Clamp(failure is null ? options.Refresh : _backoff), Timeout.InfiniteTimeSpan);
            if (failure is not null && isNewFailure)
                SecurityLogMessages.KeysNotFetched(logger, options, failure);
        }

        static TimeSpan Clamp(TimeSpan delay) =>
            delay < MinTimerDelay ? MinTimerDelay
            : delay > MaxTimerDelay ? MaxTimerDelay
            : delay;
    }

    private async Task<ReadOnlyMemory<byte>> ReadFileAsync()
    {
        await using var file = File.OpenRead(options.Address.LocalPath);
        var buffer = new byte[MaxBytes + 1];
        var length = await file.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false);
        return length <= MaxBytes ? buffer.AsMemory(0, length) : throw new IOException($"The file is larger than {MaxBytes} bytes");
    }
}
