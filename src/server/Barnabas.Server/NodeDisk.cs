using Barnabas.Configuration.Brokers;
using Barnabas.Storage;
using Barnabas.Storage.Disks;

namespace Barnabas.Server;

/// <summary>The disk of a broker process, with the I/O timeout of its log directories.</summary>
internal sealed class NodeDisk : IDisposable
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(30);

    private readonly MonitoredDisk? _monitored;
    private readonly TimeProvider _time;

    public NodeDisk(BrokerConfig config, TimeProvider time)
    {
        (Disk, _time) = (new PhysicalDisk(), time);
        if (config.GetInt("barnabas.log.dir.io.timeout.ms") is > 0 and var timeoutMs)
            Disk = _monitored = new MonitoredDisk(Disk, TimeSpan.FromMilliseconds(Math.Max(timeoutMs, 100)), time);
    }

    public IDisk Disk { get; }

    /// <summary>
    /// Stops a node. If I/O in a log directory has timed out, waits only a limited time for the shutdown, because threads that are blocked on that disk may
    /// never return.
    /// </summary>
    /// <returns>False if the shutdown was abandoned. The next start then recovers the logs.</returns>
    public async Task<bool> StopAsync(IAsyncDisposable node)
    {
        var stopping = DisposeOnThreadPoolAsync();
        if (
            _monitored is not null
            && await Task.WhenAny(stopping, _monitored.TimedOut) != stopping
            && await Task.WhenAny(stopping, Task.Delay(ShutdownTimeout, _time)) != stopping
        )
            return false;
        await stopping;
        return true;

        async Task DisposeOnThreadPoolAsync()
        {
            await Task.Yield();
            await node.DisposeAsync();
        }
    }

    public void Dispose() => _monitored?.Dispose();
}
