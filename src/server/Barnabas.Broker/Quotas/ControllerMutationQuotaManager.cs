using System.Collections.Concurrent;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Broker.Quotas;

/// <summary>
/// Limits the rate of partition creations and deletions (KIP-599) with a token bucket per client. The burst size is the quota over all windows, and one request
/// may overdraw the bucket. Thread-safe.
/// </summary>
internal sealed class ControllerMutationQuotaManager(QuotaWindow window, TimeProvider time)
{
    private const int MaxBuckets = 10_000;

    private readonly ConcurrentDictionary<(string User, string ClientId), TokenBucket> _buckets = new();
    private volatile QuotaTable _table = new(ClientQuotasImage.Empty, ClientQuotaKeys.ControllerMutationRate);

    public void Apply(ClientQuotasImage image) => _table = new QuotaTable(image, ClientQuotaKeys.ControllerMutationRate);

    /// <summary>Returns the quota for a request, or null if none applies.</summary>
    /// <param name="user">The user name.</param>
    /// <param name="clientId">The client id.</param>
    /// <param name="isStrict">Whether the request version supports THROTTLING_QUOTA_EXCEEDED. Older requests are executed and then throttled.</param>
    public ControllerMutationQuota? For(string user, string clientId, bool isStrict)
    {
        if (_table.IsEmpty || _table.Find(user, clientId) is not { IsUnlimited: false } match)
            return null;
        if (_buckets.Count >= MaxBuckets)
            Forget();
        var bucket = _buckets.GetOrAdd((match.User, match.ClientId), static (_, w) => new TokenBucket(w.Samples * w.Size.TotalSeconds), window);
        return new ControllerMutationQuota(bucket, match.Limit, isStrict, time);
    }

    private void Forget()
    {
        foreach (var (name, bucket) in _buckets)
        {
            if (bucket.IsFull(time))
                _buckets.TryRemove(name, out _);
        }
    }
}

/// <summary>The mutation quota of one request. Updated on the controller's thread and read on the request's thread.</summary>
internal sealed class ControllerMutationQuota(TokenBucket bucket, double limit, bool isStrict, TimeProvider time)
{
    private long _throttledUntil;

    /// <summary>The remaining throttle time in milliseconds.</summary>
    public int ThrottleMs
    {
        get
        {
            var until = Interlocked.Read(ref _throttledUntil);
            return until == 0 ? 0 : (int)Math.Max(0, time.GetElapsedTime(time.GetTimestamp(), until).TotalMilliseconds);
        }
    }

    /// <exception cref="KafkaException">THROTTLING_QUOTA_EXCEEDED: the bucket is empty.</exception>
    public void Count(int partitions)
    {
        var throttle = bucket.Take(partitions, limit, isStrict, time);
        if (throttle <= TimeSpan.Zero)
            return;
        Interlocked.Exchange(ref _throttledUntil, time.GetTimestamp() + (long)(throttle.TotalSeconds * time.TimestampFrequency));
        if (isStrict)
            throw new KafkaException(ErrorCode.ThrottlingQuotaExceeded, ErrorCodes.Message(ErrorCode.ThrottlingQuotaExceeded));
    }
}
