using System.Diagnostics.CodeAnalysis;
using System.Net;
using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Brokers;

/// <content>Roles, ids and addresses.</content>
public sealed partial class BrokerConfig
{
    internal const string ControllerListenerEnable = "barnabas.controller.listener.enable";
    internal const string FormatFeatures = "barnabas.format.features";
    internal const string FormatScramCredentials = "barnabas.format.scram.credentials";

    /// <summary>The node's id.</summary>
    public int NodeId => GetInt("node.id");

    /// <summary>True if the node has the broker role.</summary>
    public bool IsBroker => GetList("process.roles").Contains("broker");

    /// <summary>True if the node has the controller role.</summary>
    public bool IsController => GetList("process.roles").Contains("controller");

    /// <summary>True if the node is both a broker and a controller.</summary>
    public bool IsCombined => IsBroker && IsController;

    /// <summary>True if the node is a broker and a controller, and its configuration names no other controller.</summary>
    internal bool IsOnlyController => IsCombined && QuorumVoters.Count <= 1 && QuorumBootstrapServers.Count == 0;

    /// <summary>Every address the node listens on.</summary>
    public IReadOnlyList<Endpoint> Listeners { get; private set; }

    /// <summary>Names of the controllers' listeners, in upper case; the first is the one brokers and controllers connect to.</summary>
    public IReadOnlyList<string> ControllerListenerNames { get; private set; }

    /// <summary>The addresses that clients and brokers connect to.</summary>
    public IReadOnlyList<Endpoint> BrokerListeners { get; private set; }

    /// <summary>The addresses that controllers and brokers connect to for the metadata quorum.</summary>
    public IReadOnlyList<Endpoint> ControllerListeners { get; private set; }

    /// <summary>The endpoints advertised to clients. An empty host means the local host name, and port 0 means the bound port.</summary>
    public IReadOnlyList<Endpoint> AdvertisedBrokerListeners { get; private set; }

    /// <summary>The endpoints advertised to the controller quorum.</summary>
    public IReadOnlyList<Endpoint> AdvertisedControllerListeners { get; private set; }

    /// <summary>The security protocol of each listener name.</summary>
    public IReadOnlyDictionary<string, SecurityProtocol> ListenerSecurityProtocolMap { get; private set; }

    /// <summary>The name of the inter-broker listener.</summary>
    public string InterBrokerListenerName { get; private set; }

    /// <summary>The static voters. Empty if the quorum is discovered through bootstrap servers (KIP-853).</summary>
    public IReadOnlyList<QuorumVoter> QuorumVoters { get; private set; }

    /// <summary>The controller endpoints used to discover the quorum.</summary>
    public IReadOnlyList<(string Host, int Port)> QuorumBootstrapServers { get; private set; }

    /// <summary>The name that a listener without a host advertises.</summary>
    internal string HostName
    {
        get => field ?? LocalHost.Name;
        private set;
    }

    internal BrokerConfig WithHostName(string name)
    {
        var copy = (BrokerConfig)MemberwiseClone();
        copy.HostName = name;
        return copy;
    }

    [MemberNotNull(
        nameof(Listeners),
        nameof(ControllerListenerNames),
        nameof(BrokerListeners),
        nameof(ControllerListeners),
        nameof(AdvertisedBrokerListeners),
        nameof(AdvertisedControllerListeners),
        nameof(ListenerSecurityProtocolMap),
        nameof(InterBrokerListenerName),
        nameof(QuorumVoters),
        nameof(QuorumBootstrapServers)
    )]
    private void ReadEndpoints()
    {
        ControllerListenerNames = GetList("controller.listener.names").Select(name => name.ToUpperInvariant()).ToList();
        ListenerSecurityProtocolMap = ReadProtocolMap();
        Listeners = EndpointParser.ParseList(GetList("listeners"), ListenerSecurityProtocolMap, distinctPorts: true);
        BrokerListeners = Listeners.Where(listener => !IsControllerName(listener)).ToList();
        ControllerListeners = Listeners.Where(IsControllerName).ToList();
        var advertised = Get("advertised.listeners") is null
            ? Listeners
            : EndpointParser.ParseList(GetList("advertised.listeners"), ListenerSecurityProtocolMap, distinctPorts: false);
        AdvertisedBrokerListeners = advertised.Where(listener => !IsControllerName(listener)).ToList();
        QuorumVoters = GetList("controller.quorum.voters")
            .Select(entry => QuorumAddressValidator.Parse("controller.quorum.voters", entry, withId: true))
            .Select(voter => new QuorumVoter(voter.Id, voter.Host, voter.Port))
            .ToList();
        AdvertisedControllerListeners = ControllerListenerNames
            .Select(name =>
                advertised.FirstOrDefault(listener => listener.ListenerName == name)
                ?? ControllerListeners.FirstOrDefault(listener => listener.ListenerName == name)
            )
            .OfType<Endpoint>()
            .Select(listener => Listeners.Any(bound => ReferenceEquals(bound, listener)) ? AdvertisedFormOf(listener) : listener)
            .ToList();
        InterBrokerListenerName = ReadInterBrokerListenerName();
        QuorumBootstrapServers = GetList("controller.quorum.bootstrap.servers")
            .Select(entry => QuorumAddressValidator.Parse("controller.quorum.bootstrap.servers", entry, withId: false))
            .Select(server => (server.Host, server.Port))
            .ToList();
    }

    // A controller listener on all interfaces advertises the node's address in controller.quorum.voters (KAFKA-20380), or else the host name (KAFKA-18281).
    private Endpoint AdvertisedFormOf(Endpoint bound)
    {
        if (bound.Host is not ("" or "0.0.0.0"))
            return bound;
        var isQuorumListener = bound.ListenerName == ControllerListenerNames[0] && bound.Port != 0;
        // A single node often lists itself as localhost, which remote admin clients cannot reach.
        var own = isQuorumListener ? QuorumVoters.Where(voter => voter.Id == NodeId && !HostAndPort.IsLoopback(voter.Host)) : [];
        return own.Select(voter => bound with { Host = voter.Host, Port = voter.Port }).FirstOrDefault(bound with { Host = "" });
    }

    private bool IsControllerName(Endpoint endpoint) => ControllerListenerNames.Contains(endpoint.ListenerName);

    private Dictionary<string, SecurityProtocol> ReadProtocolMap()
    {
        var map = EndpointParser.ParseProtocolMap(GetString("listener.security.protocol.map"));
        if (IsSet("listener.security.protocol.map"))
            return map;
        var names = GetList("listeners").Select(EndpointParser.ParseName).Concat(ControllerListenerNames);
        if (!names.Any(name => name is "SSL" or "SASL_PLAINTEXT" or "SASL_SSL"))
            foreach (var name in ControllerListenerNames)
                map[name] = SecurityProtocol.Plaintext;
        return map;
    }

    private string ReadInterBrokerListenerName()
    {
        var name = GetOptionalString("inter.broker.listener.name")?.ToUpperInvariant();
        if (name is null)
            return GetString("security.inter.broker.protocol");
        if (IsSet("security.inter.broker.protocol"))
            throw new ConfigException("Only one of inter.broker.listener.name and security.inter.broker.protocol should be set.");
        if (!ListenerSecurityProtocolMap.ContainsKey(name))
            throw new ConfigException($"Listener with name {name} defined in inter.broker.listener.name not found in listener.security.protocol.map.");
        return name;
    }
}
