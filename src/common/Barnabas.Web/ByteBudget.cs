namespace Barnabas.Web;

/// <summary>Limits the memory that all requests of a server hold together. Thread-safe.</summary>
internal class ByteBudget(long limit)
{
    public const string ExhaustedMessage = "The server is buffering too many requests. Retry later.";

    private long _used;

    public virtual long Limit => limit;

    public long Available => Limit - Volatile.Read(ref _used);

    /// <summary>Counts memory, or releases a negative amount. Returns false if the total now exceeds the limit.</summary>
    protected virtual bool Add(long bytes) => Interlocked.Add(ref _used, bytes) <= limit;

    /// <summary>One request's share, which is released on disposal. Not thread-safe.</summary>
    internal sealed class Lease(ByteBudget budget) : IDisposable
    {
        public long Bytes { get; private set; }

        public bool TryAdd(long bytes)
        {
            if (Add(bytes))
                return true;
            Add(-bytes);
            return false;
        }

        /// <summary>Counts memory that is already in use, even above the limit. Returns false if the limit is exceeded.</summary>
        public bool Add(long bytes)
        {
            Bytes += bytes;
            return budget.Add(bytes);
        }

        public void Dispose() => Add(-Bytes);
    }
}
