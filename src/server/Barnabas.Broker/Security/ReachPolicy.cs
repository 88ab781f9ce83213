using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Transport.Reach;

namespace Barnabas.Broker.Security;

/// <summary>
/// Decides whom a node's listeners serve. A listener without a host reaches as far as it advertises, and a controller listener that is less secure than the
/// broker's serves only the cluster. Immutable, and without I/O.
/// </summary>
/// <param name="config">The node's configuration.</param>
/// <param name="isImage">Whether the node runs in the Barnabas image, whose published ports decide who can connect.</param>
internal sealed class ReachPolicy(BrokerConfig config, bool isImage)
{
    private const string ControllerRemedy = "Secure the controller listener in listener.security.protocol.map (docs/security.md)";

    private enum Protection
    {
        None,
        Encrypted,
        Authenticated,
    }

    /// <summary>The hosts in <c>controller.quorum.voters</c> and <c>controller.quorum.bootstrap.servers</c>.</summary>
    public IEnumerable<string> QuorumHosts =>
        config.QuorumVoters.Select(voter => voter.Host).Concat(config.QuorumBootstrapServers.Select(server => server.Host));

    /// <summary>Whether the broker's listeners are more secure than a PLAINTEXT controller listener.</summary>
    public bool IsBrokerSecured => IsWeakerThanBroker(Protection.None);

    /// <summary>Returns the restriction of a listener, or null if it serves everyone who can connect.</summary>
    public ListenerReach? Of(Endpoint listener)
    {
        var name = listener.ListenerName;
        if (HostAndPort.IsLoopback(listener.Host))
            return null;
        if (config.ControllerListenerNames.Contains(name) && IsWeakerThanBroker(ProtectionOf(listener)))
        {
            return new($"controller listener {name} is less secure than the broker's listeners, and serves only the cluster's nodes. {ControllerRemedy}")
            {
                AdmitsContainerNetwork = false,
            };
        }
        var key = config.NodeId == LegacyProperties.ZooKeeperNodeId ? "advertised.host.name" : "advertised.listeners";
        return IsLocal(listener) ? new($"listener {name} advertises localhost. To open it, put this machine's name or address in {key}") : null;
    }

    /// <summary>Rejects a secured broker whose controllers are on other hosts and accept anyone. Such a broker cannot restrict their listeners.</summary>
    /// <exception cref="ConfigException">The broker must not start.</exception>
    public void CheckRemoteControllers()
    {
        if (isImage || config.IsController || QuorumHosts.All(HostAndPort.IsLoopback))
            return;

        // A broker's file does not show whether a TLS listener of its controllers requires certificates.
        var name = config.ControllerListenerNames[0];
        if (config.ListenerSecurityProtocolMap[name] == SecurityProtocol.Plaintext && IsBrokerSecured)
        {
            throw new ConfigException(
                $"This broker is secured, but its controller listener {name} is PLAINTEXT, where any client can change topics, ACLs and credentials. "
                    + ControllerRemedy
            );
        }
    }

    // A listener that only this machine can use does not weaken the others.
    private bool IsWeakerThanBroker(Protection controller)
    {
        if (config.BrokerListeners.Count == 0)
            return false;
        var reachable = config.BrokerListeners.Where(listener => !HostAndPort.IsLoopback(listener.Host) && !IsLocal(listener)).ToList();
        return controller < (reachable.Count > 0 ? reachable : config.BrokerListeners).Min(ProtectionOf);
    }

    private Protection ProtectionOf(Endpoint listener)
    {
        const string ClientAuth = "ssl.client.auth";
        var clientAuth = config.TryGetOfListener(listener.ListenerName, ClientAuth, out var own) ? own : config.Get(ClientAuth);
        return listener.SecurityProtocol switch
        {
            SecurityProtocol.Plaintext => Protection.None,
            SecurityProtocol.Ssl when !"required".Equals(clientAuth as string, StringComparison.OrdinalIgnoreCase) => Protection.Encrypted,
            _ => Protection.Authenticated,
        };
    }

    private bool IsLocal(Endpoint listener) =>
        !isImage && listener.Host.Length == 0 && AdvertisedHosts(listener.ListenerName) is { Count: > 0 } hosts && hosts.TrueForAll(HostAndPort.IsLoopback);

    // Every entry of the quorum counts for a controller: one that is not its own belongs to a node that has to reach it.
    private List<string> AdvertisedHosts(string name)
    {
        var written = EndpointParser.ParseList(config.GetList("advertised.listeners"), config.ListenerSecurityProtocolMap, distinctPorts: false);
        var hosts = written.Where(endpoint => endpoint.ListenerName == name).Select(endpoint => endpoint.Host);
        return [.. config.ControllerListenerNames.Contains(name) ? hosts.Concat(QuorumHosts) : hosts];
    }
}
