using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Testing;
using Barnabas.Tests.Support;

namespace Barnabas.Broker.Tests.Support;

/// <summary>A monitored disk on which selected operations block until <see cref="Resume"/>. Its I/O timeout has its own manual clock.</summary>
internal sealed class HangingDisk : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly TaskCompletionSource _resumed = new();
    private readonly ObservedDisk _observed;
    private int _blockedThreads;

    public HangingDisk(IDisk inner)
    {
        _observed = new ObservedDisk(inner);
        Disk = new MonitoredDisk(_observed, Timeout, _time);
    }

    public MonitoredDisk Disk { get; }

    public int BlockedThreads => Volatile.Read(ref _blockedThreads);

    /// <summary>Blocks each operation whose name and path match.</summary>
    public void Hang(Func<string, string, bool> matches) =>
        _observed.Before = (operation, path) =>
        {
            if (!matches(operation, path))
                return;
            Interlocked.Increment(ref _blockedThreads);
            _resumed.Task.Wait(TestContext.Current.CancellationToken);
        };

    public async Task WaitUntilBlockedAsync(int threads = 1)
    {
        while (BlockedThreads < threads)
            await Task.Delay(TimeSpan.FromMilliseconds(5), TestContext.Current.CancellationToken);
    }

    /// <summary>Lets the timeout elapse, slowly enough that the operations in healthy directories complete.</summary>
    public async Task TimeOutAsync()
    {
        while (!Disk.TimedOut.IsCompleted)
        {
            _time.Advance(Timeout / 8);
            await Task.Delay(TimeSpan.FromMilliseconds(50), TestContext.Current.CancellationToken);
        }
    }

    public void Resume() => _resumed.TrySetResult();

    public void Dispose()
    {
        Resume();
        Disk.Dispose();
    }
}
