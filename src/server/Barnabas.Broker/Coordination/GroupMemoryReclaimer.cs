using Barnabas.Coordination.Groups;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Coordination;

/// <summary>Removes groups without members and offsets while the coordinators' memory is short. Runs when the state grows, and periodically.</summary>
internal sealed class GroupMemoryReclaimer(GroupCoordinatorService groups, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private readonly Signal _memoryShort = new(time);
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public void Start()
    {
        groups.Budget.Node.MemoryShort += _memoryShort.Set;
        _running = BackgroundLoop.RunAsync("group-memory-reclaimer", RunAsync, time, logger, _stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        var interval = TimeSpan.FromMilliseconds(Math.Min(groups.Config.OffsetsRetentionCheckIntervalMs, int.MaxValue));
        while (true)
        {
            await groups.ReclaimMemoryAsync().Joined().WaitAsync(_stopping.Token);
            await _memoryShort.WaitAsync(interval, _stopping.Token);
        }
    }
}
