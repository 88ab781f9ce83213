using Barnabas.Connect.Herding.Requests;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding.Running;

/// <summary>
/// Keeps the config topic equal to a dedicated worker's file while that worker is the leader. A worker that starts as the leader runs nothing until its file
/// is applied, so a topic that was removed from the file is not mirrored again.
/// </summary>
internal sealed class DeclaredConnectors(
    IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>?> declared,
    HerderLoop loop,
    IConfigStore configs,
    ConfigWriter writer,
    RequestScope requests,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    /// <summary>Runs until the worker stops. Call it before the worker joins the group.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var (isHeld, failures) = (true, 0);
        loop.HoldWork(true);
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var view = await loop.WaitUntilAsync(
                    (_, view) => isHeld ? view.Assignment.Generation > 0 : view.Assignment.IsLeader && Outdated(view.Config).Any(),
                    stopping
                );
                if (view.Assignment.IsLeader)
                    await requests.RunAsync(ApplyAsync, stopping);
                else if (Outdated(view.Config).Where(view.Config.Connectors.ContainsKey).ToList() is { Count: > 0 } names)
                    HerderLogMessages.LeaderHasOtherConfig(logger, string.Join(", ", names));
                (isHeld, failures) = (false, 0);
                loop.HoldWork(false);
            }
            catch (Exception error)
            {
                if (stopping.IsCancellationRequested)
                    return;
                HerderLogMessages.LeaderDutiesFailed(logger, error.Message);
                await Task.Delay(ExponentialBackoff.After(++failures, InitialBackoff, MaxBackoff), time, stopping).Ended();
            }
        }
    }

    private IEnumerable<string> Outdated(ClusterConfigState state) =>
        from connector in declared
        let stored = state.Connectors.GetValueOrDefault(connector.Key)
        where connector.Value is null ? stored is not null : !ConfigMaps.AreEqual(stored?.Configs, connector.Value)
        select connector.Key;

    private async Task ApplyAsync(CancellationToken cancellationToken)
    {
        foreach (var name in Outdated(configs.State).ToList())
        {
            if (declared[name] is not { } values)
            {
                await writer.DeleteConnectorAsync(name, cancellationToken);
                continue;
            }

            // The old tasks would otherwise run until the connector has generated new ones, which it may fail to do.
            if (configs.State.Connectors.GetValueOrDefault(name) is { Tasks.Count: > 0 })
                await writer.PutTasksAsync(name, null, [], cancellationToken);
            await writer.PutConnectorAsync(name, values, null, _ => true, cancellationToken);
            HerderLogMessages.ConnectorConfigured(logger, name);
        }
    }
}
