using Barnabas.Broker.Configuration;
using Barnabas.Broker.Formation;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Transport;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>
/// Determines which cluster a node with empty log directories should join or create. Queries the other controllers repeatedly until
/// <see cref="FormationRules"/> allows the node to format.
/// </summary>
internal static class QuorumClusterId
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FirstWarning = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    /// <returns><see cref="FormationStep.Join"/> or <see cref="FormationStep.Create"/>; null if the directories are no longer empty.</returns>
    /// <exception cref="ConfigException">Formatting would contradict <c>barnabas.cluster.id</c>, or the node advertises the address of another one.</exception>
    public static async Task<FormationStep?> DiscoverAsync(
        BrokerConfig config,
        Func<bool> isStillEmpty,
        NodeEnvironment environment,
        ILogger logger,
        CancellationToken cancellation
    )
    {
        var others = Others(config);
        var rules = new FormationRules(config.NodeId, config.IsController && config.QuorumVoters.Count > 0);
        var listenTime = ListenTime(config);
        await CheckAdvertisedAddressAsync(config, environment, cancellation);
        if (others.Count == 0 && listenTime == TimeSpan.Zero)
            return new FormationStep.Create();

        var time = environment.Time;
        await using var peers = new PeerProbe(config, environment, logger);
        await using var listener = rules.IsStaticVoter || others.Count == 0 ? await FormationListener.StartAsync(config, environment) : null;
        var (startedAt, nextWarning, logged) = (time.GetTimestamp(), FirstWarning, "");
        while (true)
        {
            var step = rules.Decide(await peers.QueryAsync(others, cancellation), listener?.Contact);
            if (!isStillEmpty())
                return null;
            var elapsed = time.GetElapsedTime(startedAt);
            switch (step)
            {
                case FormationStep.Join join when config.GetOptionalString("barnabas.cluster.id") is { } configuredId && configuredId != join.ClusterId:
                    throw new ConfigException(
                        $"barnabas.cluster.id (CLUSTER_ID) is {configuredId}, but the controllers belong to cluster {join.ClusterId}. "
                            + "Correct the id or the controller addresses. Nothing was formatted."
                    );
                case FormationStep.Join:
                case FormationStep.Create when elapsed >= listenTime:
                    return step;
                case FormationStep.Wait wait when elapsed >= nextWarning:
                    FormationLogMessages.Waiting(logger, LogLevel.Warning, wait.Reason, Advice(config));
                    (nextWarning, logged) = (elapsed + WarningInterval, wait.Reason);
                    break;
                case FormationStep.Wait wait when wait.Reason != logged:
                    FormationLogMessages.Waiting(logger, LogLevel.Information, wait.Reason, Advice(config));
                    logged = wait.Reason;
                    break;
            }
            if (step is FormationStep.Wait)
                environment.AwaitingPeers?.Invoke();
            await Task.Delay(Backoff, time, cancellation);
        }
    }

    /// <summary>The controllers that the configuration names, without this node.</summary>
    public static List<(string Host, int Port)> Others(BrokerConfig config) =>
        config.QuorumVoters.Count > 0
            ? [.. config.QuorumVoters.Where(voter => !config.IsController || voter.Id != config.NodeId).Select(voter => (voter.Host, voter.Port))]
            : [.. config.QuorumBootstrapServers.Where(server => !IsOwn(config, server))];

    // A copied file often keeps the first node's advertised.listeners. The copy would take that controller for itself, and create a second cluster.
    private static async Task CheckAdvertisedAddressAsync(BrokerConfig config, NodeEnvironment environment, CancellationToken cancellation)
    {
        if (
            config.AdvertisedControllerListeners is not [{ Host: "localhost" or "127.0.0.1" or "::1", Port: > 0 } advertised, ..]
            || config.ControllerListeners.Any(listener => listener.Port == advertised.Port)
        )
            return;
        try
        {
            await (await environment.Transport.ConnectAsync(advertised.Host, advertised.Port, cancellation)).DisposeAsync();
        }
        catch (TransportException)
        {
            // No other node has the address.
            return;
        }

        throw new ConfigException(
            $"advertised.listeners names {advertised.Host}:{advertised.Port} as this node's controller, but another process listens there. Set the ports of "
                + "advertised.listeners to those of listeners. The node then joins the controllers in controller.quorum.bootstrap.servers. Nothing was formatted."
        );
    }

    private static bool IsOwn(BrokerConfig config, (string Host, int Port) server) =>
        config.AdvertisedControllerListeners.Any(listener => listener.Port == server.Port && listener.Host == server.Host)
        || (config.ControllerListeners.Any(listener => listener.Port == server.Port) && HostAddresses.IsThisMachine(server.Host));

    /// <summary>
    /// How long a controller listens for an existing cluster before it creates one. The wait is one fetch timeout, during which an existing leader would
    /// contact this voter at least twice. The time is zero for single-node configurations: a controller that advertises localhost or has no fixed port, or a
    /// combined node in a static quorum.
    /// </summary>
    private static TimeSpan ListenTime(BrokerConfig config) =>
        config.AdvertisedControllerListeners is [{ Host: not "localhost", Port: > 0 }, ..]
        && config.GetBoolean(BrokerConfig.ControllerListenerEnable)
        && (config.QuorumVoters.Count == 0 || !config.IsBroker)
            ? TimeSpan.FromMilliseconds(config.GetInt("controller.quorum.fetch.timeout.ms"))
            : TimeSpan.Zero;

    private static string Advice(BrokerConfig config) =>
        config.IsZooKeeperEra ? "zookeeper.connect must lead to Barnabas's zookeeper-server-start.sh, not to Apache ZooKeeper; remove it to run a single node"
        : !config.IsController ? "A broker waits for its controllers"
        : config.QuorumVoters.Count == 1 ? "This node is the only voter, so only its own disk or a backup has the metadata"
        : config.QuorumVoters.Count > 1 ? "A new cluster forms when all voters run, or after kafka-storage.sh format"
        : "Only on the first controller of a new cluster, run kafka-storage.sh format --standalone";
}
