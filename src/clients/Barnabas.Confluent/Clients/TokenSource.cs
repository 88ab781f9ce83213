#nullable enable
namespace Confluent.Kafka;

/// <summary>An OAUTHBEARER token with its SASL extensions.</summary>
internal sealed record BearerToken(string Value, IReadOnlyDictionary<string, string> Extensions);

/// <summary>
/// Holds the token that the application supplies. Requests a new one after 80% of its lifetime, and with backoff after a failure. Thread-safe.
/// </summary>
internal sealed class TokenSource : IDisposable
{
    private const double RefreshRatio = 0.8;
    private const int MaxRetrySeconds = 10;

    private readonly Lock _gate = new();
    private readonly ITimer _refresh;
    private TaskCompletionSource<BearerToken> _token = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _expiresAtMs;
    private int _retrySeconds = 1;

    /// <param name="requestToken">Schedules a call of the application's refresh handler.</param>
    public TokenSource(Action requestToken) =>
        _refresh = TimeProvider.System.CreateTimer(_ => requestToken(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    private static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Sets the token for future connections; it is valid until <paramref name="expiresAtMs"/>, in Unix epoch milliseconds.</summary>
    /// <exception cref="KafkaException">The token has expired.</exception>
    public void Set(BearerToken token, long expiresAtMs)
    {
        var now = NowMs;
        if (expiresAtMs <= now)
            throw new KafkaException(new Error(ErrorCode.Local_InvalidArg, "The token has expired. Pass its expiry time in Unix epoch milliseconds."));
        lock (_gate)
        {
            (_expiresAtMs, _retrySeconds) = (expiresAtMs, 1);
            if (_token.Task.IsCompleted)
                _token = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _token.SetResult(token);
            var dueMs = Math.Min((expiresAtMs - now) * RefreshRatio, Deadline.Longest.TotalMilliseconds);
            _refresh.Change(TimeSpan.FromMilliseconds(dueMs), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Schedules a retry. The current token stays in use until it expires.</summary>
    public void Fail()
    {
        lock (_gate)
        {
            _refresh.Change(TimeSpan.FromSeconds(_retrySeconds), Timeout.InfiniteTimeSpan);
            _retrySeconds = Math.Min(2 * _retrySeconds, MaxRetrySeconds);
        }
    }

    /// <summary>Returns the current token, or waits for one if there is no valid token.</summary>
    public Task<BearerToken> GetAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_token.Task.IsCompleted && NowMs >= _expiresAtMs)
                _token = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _token.Task.WaitAsync(cancellationToken);
        }
    }

    public void Dispose() => _refresh.Dispose();
}
