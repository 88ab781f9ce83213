using Barnabas.Broker.Purgatory;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Requests;

/// <summary>Limits for the memory that is built from requests, in bytes.</summary>
/// <param name="SharedBytes">The total for all requests but one.</param>
/// <param name="MaxRequestBytes">The limit for the objects of one request.</param>
/// <param name="MaxTotalBytes">The limit for the objects of one request and its serialized response.</param>
internal sealed record HandlerMemoryLimits(long SharedBytes, long MaxRequestBytes, long MaxTotalBytes);

/// <summary>
/// A node's budget for the memory that is built from requests, from decoding until the response is sent. Requests reserve it through their
/// <see cref="RequestMeter"/>. One request at a time is held outside the shared amount and never waits, because requests that grow would otherwise wait for
/// each other. While requests wait, delayed fetches respond early, and the connections of stalled requests are closed. Thread-safe.
/// </summary>
internal sealed class HandlerMemory(HandlerMemoryLimits limits, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MaxSendTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxHandlingTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(50);

    // A handler that is blocked, or a response that was lost to a failed allocation, must not hold the budget indefinitely.
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<RequestMeter, (long Bytes, long Since)> _holders = [];

    // The smallest comes first, so that ordinary requests do not queue behind huge ones.
    private readonly List<Waiter> _waiters = [];
    private long _sharedBytes;
    private RequestMeter? _overLimit;
    private bool _isMonitoring;

    public HandlerMemoryLimits Limits => limits;

    public long ReservedBytes
    {
        get
        {
            lock (_lock)
                return _holders.Values.Sum(holder => holder.Bytes);
        }
    }

    /// <summary>Raises a request's reservation to the given size, if that is possible now.</summary>
    public bool TryReserve(RequestMeter meter, long bytes)
    {
        lock (_lock)
        {
            if (!TryReserveLocked(meter, bytes))
                return false;
            ServeWaitersLocked();
            return true;
        }
    }

    /// <summary>Waits until a request's reservation has been raised to the given size.</summary>
    /// <returns>False if the wait timed out or the request's connection closed.</returns>
    public Task<bool> ReserveAsync(RequestMeter meter, long bytes)
    {
        var waiter = new Waiter(meter, bytes, time.GetTimestamp());
        lock (_lock)
        {
            _waiters.Insert(_waiters.FindLastIndex(other => other.Bytes <= bytes) + 1, waiter);
            ServeWaitersLocked();
            if (_waiters.Count > 0 && !_isMonitoring)
            {
                _ = MonitorAsync();
                _isMonitoring = true;
            }
        }
        return waiter.Task;
    }

    /// <summary>Lowers a request's reservation to the given size. Zero releases it.</summary>
    public void Shrink(RequestMeter meter, long bytes)
    {
        lock (_lock)
        {
            ShrinkLocked(meter, bytes);
            ServeWaitersLocked();
        }
    }

    private bool TryReserveLocked(RequestMeter meter, long bytes)
    {
        var (held, since) = _holders.GetValueOrDefault(meter);
        bytes = Math.Max(bytes, held);
        var fits = _overLimit != meter && _sharedBytes - held + bytes <= limits.SharedBytes;
        if (!fits && _overLimit is not null && _overLimit != meter)
            return false;
        // First, because only this step can fail.
        _holders[meter] = (bytes, held == 0 ? time.GetTimestamp() : since);
        if (fits)
            _sharedBytes += bytes - held;
        else if (_overLimit is null)
            (_overLimit, _sharedBytes) = (meter, _sharedBytes - held);
        return true;
    }

    private void ShrinkLocked(RequestMeter meter, long bytes)
    {
        if (!_holders.TryGetValue(meter, out var held))
            return;
        bytes = Math.Min(bytes, held.Bytes);
        if (_overLimit != meter)
            _sharedBytes -= held.Bytes - bytes;
        else if (_sharedBytes + bytes <= limits.SharedBytes)
            (_overLimit, _sharedBytes) = (null, _sharedBytes + bytes);
        if (bytes == 0)
            _holders.Remove(meter);
        else
            _holders[meter] = (bytes, time.GetTimestamp());
    }

    private void ServeWaitersLocked()
    {
        while (_waiters is [var waiter, ..] && TryReserveLocked(waiter.Meter, waiter.Bytes))
        {
            _waiters.RemoveAt(0);
            _holders[waiter.Meter] = (_holders[waiter.Meter].Bytes, time.GetTimestamp());
            waiter.SetResult(true);
        }
    }

    private async Task MonitorAsync()
    {
        try
        {
            while (true)
            {
                await Task.Delay(CheckInterval, time);
                List<(RequestMeter Meter, long Bytes)> stalled;
                lock (_lock)
                {
                    ExpireLocked();
                    if (_waiters.Count == 0)
                    {
                        _isMonitoring = false;
                        return;
                    }
                    stalled = FindStalledLocked();
                    foreach (var meter in _holders.Keys)
                        meter.WaitingFetch?.OnAppended(DelayedFetch.Interrupt);
                }
                foreach (var (meter, bytes) in stalled)
                {
                    RequestLogMessages.Stalled(logger, meter.Connection.RemoteEndPoint, bytes);
                    meter.Connection.Close("its request or unread response holds memory that other requests wait for");
                }
            }
        }
        catch (OutOfMemoryException e)
        {
            FatalError.Exit("Failed to check the requests that wait for memory, because the process ran out of memory.", e);
        }
    }

    private void ExpireLocked()
    {
        foreach (var waiter in _waiters.FindAll(waiter => waiter.Meter.Connection.CloseReason is not null || time.GetElapsedTime(waiter.Since) >= MaxWait))
        {
            _waiters.Remove(waiter);
            waiter.SetResult(false);
        }
        foreach (
            var (meter, _) in _holders.Where(h => h.Key.Connection.CloseReason is not null && time.GetElapsedTime(h.Value.Since) >= AbandonedAfter).ToList()
        )
            ShrinkLocked(meter, 0);
        ServeWaitersLocked();
    }

    /// <summary>Selects the largest stalled requests, until their memory would satisfy the waiting requests.</summary>
    private List<(RequestMeter, long)> FindStalledLocked()
    {
        List<(RequestMeter, long)> stalled = [];
        var missing = _waiters.Sum(waiter => waiter.Bytes);
        var waiting = _waiters.Select(waiter => waiter.Meter).ToHashSet();
        foreach (var (meter, (bytes, since)) in _holders.OrderByDescending(holder => holder.Value.Bytes))
        {
            if (missing <= 0)
                break;
            if (
                meter.Connection.CloseReason is not null
                || waiting.Contains(meter)
                || time.GetElapsedTime(since) < (meter.IsSending ? MaxSendTime : MaxHandlingTime)
            )
                continue;
            stalled.Add((meter, bytes));
            missing -= bytes;
        }
        return stalled;
    }

    private sealed class Waiter(RequestMeter meter, long bytes, long since) : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public RequestMeter Meter => meter;

        public long Bytes => bytes;

        public long Since => since;
    }
}
