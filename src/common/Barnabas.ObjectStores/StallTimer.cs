using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Barnabas.ObjectStores;

/// <summary>Cancels one transfer unless it is restarted in time. A restart after disposal has no effect.</summary>
internal sealed class StallTimer : IDisposable
{
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMilliseconds(int.MaxValue);

    [SuppressMessage("Usage", "CA2213", Justification = "It holds no resources, and the timer's callback can still be running.")]
    private readonly CancellationTokenSource _source = new();
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private long _restartedAt;
    private TimeSpan _timeout;
    private volatile bool _hasExpired;

    public StallTimer(TimeProvider time)
    {
        (_time, _restartedAt) = (time, time.GetTimestamp());
        _timer = time.CreateTimer(static state => ((StallTimer)state!).Expire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public CancellationToken Token => _source.Token;

    public bool HasExpired => _hasExpired;

    /// <summary>The longest time without a restart, including the current one.</summary>
    public TimeSpan LongestPause
    {
        get => _time.GetElapsedTime(_restartedAt) is var current && current > field ? current : field;
        private set;
    }

    public void Restart(TimeSpan timeout)
    {
        (LongestPause, _restartedAt, _timeout) = (LongestPause, _time.GetTimestamp(), timeout);
        _timer.Change(timeout < MaxTimeout ? timeout : MaxTimeout, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Also cancels <see cref="Token"/> when another token is cancelled, until the result is disposed.</summary>
    public CancellationTokenRegistration Link(CancellationToken cancellationToken) =>
        cancellationToken.UnsafeRegister(static state => ((CancellationTokenSource)state!).Cancel(), _source);

    public StalledException CreateException() =>
        new(string.Create(CultureInfo.InvariantCulture, $"the request timed out after {_timeout.TotalSeconds:0.#} s without any data being transferred"));

    public void Dispose() => _timer.Dispose();

    private void Expire()
    {
        _hasExpired = true;
        _source.Cancel();
    }
}

/// <summary>A request made no progress. Not an <see cref="IOException"/>, which the AWS SDK would retry silently, multiplying the timeout.</summary>
internal sealed class StalledException(string message) : Exception(message);
