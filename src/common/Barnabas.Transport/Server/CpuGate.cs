namespace Barnabas.Transport.Server;

/// <summary>
/// Limits one kind of CPU-intensive work to half of the CPUs. Without this limit, a burst of such work would get a thread per connection and starve all other
/// requests. Callers wait asynchronously, in arrival order. A caller that holds a permit must not wait for a peer or a log directory. Thread-safe.
/// </summary>
internal sealed class CpuGate() : SemaphoreSlim(Permits, Permits)
{
    public static int Permits => Math.Max(1, Environment.ProcessorCount / 2);
}
