using Barnabas.Configuration.Brokers;
using Barnabas.Storage;
using Barnabas.Storage.Disks;

namespace Barnabas.Server;

/// <summary>The disk of a node's process, with the I/O timeout of its log directories and its metadata directory.</summary>
internal sealed class NodeDisk : IDisposable
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource<string> _metadataTimedOut = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly MonitoredDisk? _monitored;
    private readonly TimeProvider _time;

    public NodeDisk(BrokerConfig config, IDisk disk, TimeProvider time)
    {
        (Disk, _time) = (disk, time);
        if (config.GetInt("barnabas.log.dir.io.timeout.ms") is not (> 0 and var timeoutMs))
            return;
        Disk = _monitored = new MonitoredDisk(disk, TimeSpan.FromMilliseconds(Math.Max(timeoutMs, 100)), time);
        var metadataPath = Path.TrimEndingDirectorySeparator(Path.GetFullPath(config.MetadataLogDir));
        _monitored.DirectoryTimedOut += directory =>
        {
            if (Path.TrimEndingDirectorySeparator(directory.Path) == metadataPath)
                _metadataTimedOut.TrySetResult($"The metadata directory {metadataPath} did not respond within barnabas.log.dir.io.timeout.ms={timeoutMs}");
        };
    }

    public IDisk Disk { get; }

    /// <summary>Runs a node until it has stopped. If its metadata directory hangs, the node can neither work nor shut down, so it is abandoned.</summary>
    /// <exception cref="HostException">The metadata directory has timed out. The process must exit.</exception>
    public async Task RunAsync(Func<Task> runNode)
    {
        // The startup blocks its thread while it opens the metadata log.
        var running = Task.Run(runNode);
        await Task.WhenAny(running, _metadataTimedOut.Task);
        if (_metadataTimedOut.Task.IsCompleted)
            throw new HostException($"{await _metadataTimedOut.Task}. Repair its disk and restart the node.");
        await running;
    }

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
