using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding.Running;

/// <summary>Delays a rebalance until the affected connectors and tasks have stopped, which takes at most their graceful shutdown timeout.</summary>
internal sealed class RebalanceListener(
    HerderLoop loop,
    LeaderDuties duties,
    IConfigStore configs,
    IStatusStore statuses,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopped
) : IWorkerGroupListener
{
    private static readonly TimeSpan StatusFlushTimeout = TimeSpan.FromSeconds(2);

    public async Task OnRevokedAsync(IReadOnlySet<string> connectors, IReadOnlySet<ConnectorTaskId> tasks)
    {
        loop.OnViewChanged();
        await loop.WaitUntilAsync((machine, _) => !connectors.Any(machine.Connectors.Contains) && !tasks.Any(machine.Tasks.Contains), stopped).Ended();
        await FlushStatusesAsync();
    }

    public async Task<ClusterConfigState> OnJoiningAsync()
    {
        var drained = loop.WaitUntilAsync((machine, view) => !machine.Tasks.HasOutdated(view.Config), stopped);
        await drained.Ended();
        return drained.IsCompletedSuccessfully ? (await drained).Config : configs.State;
    }

    public void OnAssigned()
    {
        loop.OnViewChanged();
        duties.OnAssigned();
    }

    /// <summary>
    /// Flushes statuses so that UNASSIGNED precedes the next owner's status in the status topic. If UNASSIGNED arrives later, the new owner writes its own
    /// status again.
    /// </summary>
    public async Task FlushStatusesAsync()
    {
        using var timeout = new CancellationTokenSource(StatusFlushTimeout, time);
        try
        {
            await statuses.FlushAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            HerderLogMessages.StatusNotFlushed(logger);
        }
    }
}
