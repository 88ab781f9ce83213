namespace Barnabas.Protocol.Threading;

/// <summary>
/// A group of counters that many threads update and few read. The counters start as one array. After the first collision between two threads, processors
/// update separate copies, which a read adds up. With fewer than four processors, an update is always one interlocked addition. Thread-safe.
/// </summary>
/// <param name="count">The number of counters.</param>
/// <param name="processors">The number of processors.</param>
internal sealed class StripedCounters(int count, int processors)
{
    private const int ProcessorsPerStripe = 2;
    private const int MaxStripes = 32;

    // The unused space before each stripe: 64 bytes, so that no two stripes share a cache line.
    private const int Padding = 8;

    private readonly long[] _base = new long[count];
    private readonly int _stripeCount = Math.Min(processors / ProcessorsPerStripe, MaxStripes);
    private long[]? _stripes;

    public StripedCounters(int count)
        : this(count, Processors.Count) { }

    public bool IsStriped => Volatile.Read(ref _stripes) is not null;

    private int Stride => Padding + _base.Length;

    /// <summary>Returns a counter's value. It includes all completed updates, and any subset of the concurrent ones.</summary>
    public long Read(int index)
    {
        var sum = Interlocked.Read(ref _base[index]);
        if (Volatile.Read(ref _stripes) is { } stripes)
        {
            for (var i = Padding + index; i < stripes.Length; i += Stride)
                sum += Volatile.Read(ref stripes[i]);
        }
        return sum;
    }

    public void Add(int index, long amount)
    {
        ref var shared = ref _base[index];
        if (_stripeCount <= 1)
        {
            Interlocked.Add(ref shared, amount);
        }
        else if (Volatile.Read(ref _stripes) is { } stripes)
        {
            var stripe = (int)((uint)Thread.GetCurrentProcessorId() % (uint)_stripeCount);
            Interlocked.Add(ref stripes[(stripe * Stride) + Padding + index], amount);
        }
        else if (Volatile.Read(ref shared) is var before && Interlocked.Add(ref shared, amount) != before + amount)
        {
            Interlocked.CompareExchange(ref _stripes, new long[_stripeCount * Stride], null);
        }
    }
}
