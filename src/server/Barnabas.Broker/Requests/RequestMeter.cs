using Barnabas.Broker.Purgatory;
using Barnabas.Protocol;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Counts the memory that is built from one request, and reserves it in the node's <see cref="HandlerMemory"/>. If a reservation fails, the meter is short, and
/// the dispatcher repeats the step when memory is available, or rejects the request. Only the counting of results is thread-safe.
/// </summary>
internal sealed class RequestMeter(HandlerMemory budget, ServerConnection connection) : MemoryMeter(ExemptBytes)
{
    /// <summary>A request that needs no more than this reserves nothing, so it takes no lock and never waits.</summary>
    internal const int ExemptBytes = 64 * 1024;

    private const int BytesPerResult = 96;
    private const long NoResponse = -1;

    private long _bytesBeforeResponse = NoResponse;
    private Lock? _countLock;

    public ServerConnection Connection => connection;

    public bool IsShort { get; private set; }

    private bool HasReservation { get; set; }

    /// <summary>Whether the response has been serialized, and now owns the reservation.</summary>
    public bool IsSending { get; private set; }

    /// <summary>The wait of a Fetch request, which ends early if other requests need the memory.</summary>
    public DelayedFetch? WaitingFetch { get; set; }

    public long LimitBytes => _bytesBeforeResponse == NoResponse ? budget.Limits.MaxRequestBytes : budget.Limits.MaxTotalBytes;

    /// <summary>
    /// Counts small objects that a read-only handler has built from the node's state. Once the meter is short, the handler should build nothing more. Its
    /// response is then discarded.
    /// </summary>
    public void CountResults(long count)
    {
        lock (LazyInitializer.EnsureInitialized(ref _countLock, static () => new Lock()))
        {
            if (!IsShort)
                TryAdd(count * BytesPerResult);
        }
    }

    /// <summary>Builds and counts a list of results, or returns an empty list if the meter is already short.</summary>
    public List<T> BuildResults<T>(Func<List<T>> build)
    {
        var results = IsShort ? [] : build();
        CountResults(results.Count);
        return results;
    }

    /// <summary>Reserves the counted memory even if the request is small.</summary>
    public bool TryReserve() => UsedBytes > ExemptBytes || TryExtend();

    /// <summary>Starts an attempt to decode and handle the request.</summary>
    public void BeginRequest() => (UsedBytes, IsShort) = (0, false);

    /// <summary>Starts an attempt to serialize a response.</summary>
    public void BeginResponse()
    {
        if (_bytesBeforeResponse == NoResponse)
            _bytesBeforeResponse = UsedBytes;
        (UsedBytes, IsShort) = (_bytesBeforeResponse, false);
    }

    /// <summary>Stops counting the results that were discarded, so that an error response can use their memory.</summary>
    public void DiscardRejected() => UsedBytes = 0;

    /// <summary>Keeps only the memory of the serialized response.</summary>
    public void BeginSending()
    {
        IsSending = true;
        if (UsedBytes - _bytesBeforeResponse is var responseBytes and > ExemptBytes)
            budget.Shrink(this, responseBytes);
        else
            Release();
    }

    /// <summary>Waits for more memory than the failed attempt needed, because that attempt was incomplete.</summary>
    /// <returns>False if the request exceeds its limit, the wait timed out, or the connection closed.</returns>
    public async Task<bool> WaitAsync()
    {
        if (UsedBytes > LimitBytes)
            return false;
        var bytes = Math.Min(LimitBytes, 2 * UsedBytes);
        HasReservation = true;
        if (!await budget.ReserveAsync(this, bytes))
            return false;
        AllowedBytes = Math.Max(AllowedBytes, bytes);
        return true;
    }

    public void Release()
    {
        if (!HasReservation)
            return;
        (HasReservation, AllowedBytes) = (false, ExemptBytes);
        budget.Shrink(this, 0);
    }

    protected override bool TryExtend()
    {
        // With a margin, so that most elements of a large request take no lock.
        var bytes = Math.Min(LimitBytes, UsedBytes + (UsedBytes / 8));
        IsShort = UsedBytes > LimitBytes || !budget.TryReserve(this, bytes);
        if (!IsShort)
            (HasReservation, AllowedBytes) = (true, Math.Max(AllowedBytes, bytes));
        return !IsShort;
    }
}
