using System.Net;
using System.Net.Sockets;
using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Security;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Transport;
using Barnabas.Transport.Server;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>A node's bound listeners and their advertised endpoints. Owned by the node.</summary>
internal sealed class ListenerSet : IAsyncDisposable
{
    // The broker's listeners share one limit and the controller's another, so clients cannot take the memory of the quorum.
    private readonly RequestMemory _brokerRequestMemory;
    private readonly RequestMemory _controllerRequestMemory;
    private readonly List<Listener> _listeners = [];
    private readonly List<ListenerSecurity> _security = [];
    private readonly List<NodeEndpoint> _brokerEndpoints = [];
    private readonly List<NodeEndpoint> _controllerEndpoints = [];
    private readonly RejectedRequests _rejected;

    private ListenerSet(long requestMemoryBytes, RejectedRequests rejected) =>
        (_brokerRequestMemory, _controllerRequestMemory, _rejected) = (new(requestMemoryBytes), new(requestMemoryBytes), rejected);

    public IReadOnlyList<Listener> Listeners => _listeners;

    /// <summary>The advertised endpoints that the broker registers.</summary>
    public IReadOnlyList<NodeEndpoint> BrokerEndpoints => _brokerEndpoints;

    /// <summary>The advertised endpoints that the controller registers.</summary>
    public IReadOnlyList<NodeEndpoint> ControllerEndpoints => _controllerEndpoints;

    /// <summary>The certificates of the TLS listeners.</summary>
    public IEnumerable<Client.Admin.ListenerCertificate> Certificates =>
        _security.Select(security => security.Certificate).OfType<Client.Admin.ListenerCertificate>();

    /// <summary>The key prefixes of the listeners that could not apply their dynamic configuration, with the errors.</summary>
    public IEnumerable<KeyValuePair<string, string>> ChangeErrors =>
        from security in _security
        let error = security.ChangeError
        where error is not null
        select KeyValuePair.Create(BrokerConfig.ListenerPrefix + security.ListenerName.ToLowerInvariant(), error);

    public static async Task<ListenerSet> BindAsync(
        BrokerConfig config,
        NodeReach reach,
        MetadataCache metadata,
        IFrameHandler broker,
        IFrameHandler controller,
        ConnectionQuotas quotas,
        RejectedRequests rejected,
        TimeProvider time,
        ILogger logger
    )
    {
        var set = new ListenerSet(MemoryBudgets.OfProcess.Requests(config), rejected);
        quotas.ProtectedListeners = ProtectedListeners(config);
        try
        {
            foreach (var endpoint in config.BrokerListeners)
                await set.BindAsync(
                    endpoint,
                    Advertised(config.AdvertisedBrokerListeners, endpoint),
                    isBroker: true,
                    broker,
                    config,
                    reach,
                    metadata,
                    quotas,
                    time,
                    logger
                );
            foreach (var endpoint in config.ControllerListeners)
            {
                var advertised = Advertised(config.AdvertisedControllerListeners, endpoint);
                if (config.GetBoolean(BrokerConfig.ControllerListenerEnable))
                    await set.BindAsync(endpoint, advertised, isBroker: false, controller, config, reach, metadata, quotas, time, logger);
                else
                    set.AddUnboundController(advertised, config, logger);
            }
            return set;
        }
        catch
        {
            await set.DisposeAsync();
            throw;
        }
    }

    /// <summary>Checks that every listener could apply a change of these keys.</summary>
    /// <exception cref="Barnabas.Configuration.ConfigException">The change is invalid for a listener.</exception>
    private void Validate(BrokerConfig config, IReadOnlyCollection<string> altered)
    {
        foreach (var security in _security)
            security.Validate(config, altered);
    }

    /// <summary>Applies a dynamic configuration change.</summary>
    private void Change(BrokerConfig config, IReadOnlyCollection<string> altered)
    {
        foreach (var security in _security)
            security.Change(config, altered);
    }

    /// <summary>Starts accepting connections on the controller listeners, which is required for the quorum to form.</summary>
    public void StartControllers() => Start(_controllerEndpoints);

    /// <summary>Opens the broker's ports, which have refused connections so far. New connections are queued until <see cref="StartBroker"/>.</summary>
    /// <exception cref="TransportException">Another process has taken a port.</exception>
    public void OpenBrokerPorts()
    {
        foreach (var listener in Of(_brokerEndpoints))
            listener.Listen();
    }

    /// <summary>Applies the node's dynamic security settings and connection limits to the listeners.</summary>
    public void Follow(DynamicBrokerConfig config, ConnectionQuotas quotas, ILogger logger)
    {
        config.Altered += Change;
        config.Validating += Validate;
        config.Changed += changed => quotas.Limits = Limits(changed, host => NodeLogMessages.ConnectionOverrideUnresolved(logger, host));
    }

    /// <summary>Starts accepting client connections.</summary>
    public void StartBroker() => Start(_brokerEndpoints);

    public async ValueTask DisposeAsync()
    {
        foreach (var listener in _listeners)
            await listener.DisposeAsync();
        foreach (var security in _security)
            security.Stop();
    }

    /// <param name="config">The node's configuration.</param>
    /// <param name="onUnresolved">Called for an override whose host cannot be resolved, which is then skipped; null to throw.</param>
    public static ConnectionLimits Limits(BrokerConfig config, Action<string>? onUnresolved = null)
    {
        var overrides = new Dictionary<IPAddress, int>();
        foreach (var (host, limit) in config.MaxConnectionsPerIpOverrides)
        {
            try
            {
                foreach (var address in HostAddresses.Of(host))
                    overrides[address] = limit;
            }
            catch (SocketException) when (onUnresolved is not null)
            {
                onUnresolved(host);
            }
        }
        return new ConnectionLimits
        {
            MaxConnections = config.GetInt("max.connections"),
            PerListener = ListenerOverrides.Of(config, "max.connections"),
            MaxConnectionsPerIp = config.GetInt("max.connections.per.ip"),
            PerIpOverrides = overrides,
        };
    }

    // KIP-402. A node's only broker listener, or the listener of a dedicated controller, is not protected: the limits would then apply to nothing.
    private static HashSet<string> ProtectedListeners(BrokerConfig config)
    {
        HashSet<string> names = config.IsBroker ? [.. config.ControllerListeners.Select(endpoint => endpoint.ListenerName)] : [];
        if (config.BrokerListeners.Count > 1)
            names.Add(config.InterBrokerListenerName);
        return names;
    }

    private IEnumerable<Listener> Of(List<NodeEndpoint> endpoints) =>
        _listeners.Where(listener => endpoints.Exists(endpoint => endpoint.Name == listener.Name));

    private void Start(List<NodeEndpoint> endpoints)
    {
        foreach (var listener in Of(endpoints))
            listener.Start();
    }

    // A controller registers at least one endpoint, even if its only client is the broker in the same process.
    private void AddUnboundController(Endpoint endpoint, BrokerConfig config, ILogger logger)
    {
        BrokerLogMessages.ConfigurationNote(
            logger,
            $"Controller listener {endpoint.ListenerName} is not bound: {BrokerConfig.ControllerListenerEnable} is false"
        );
        var host = endpoint.Host.Length > 0 ? endpoint.Host : config.HostName;
        _controllerEndpoints.Add(new NodeEndpoint(endpoint.ListenerName, host, endpoint.Port, (short)endpoint.SecurityProtocol));
    }

    private static Endpoint Advertised(IReadOnlyList<Endpoint> advertised, Endpoint endpoint) =>
        advertised.FirstOrDefault(a => a.ListenerName == endpoint.ListenerName) ?? endpoint;

    private async Task BindAsync(
        Endpoint endpoint,
        Endpoint advertised,
        bool isBroker,
        IFrameHandler handler,
        BrokerConfig config,
        NodeReach reach,
        MetadataCache metadata,
        ConnectionQuotas quotas,
        TimeProvider time,
        ILogger logger
    )
    {
        var security = new ListenerSecurity(endpoint, config, metadata, time, logger);
        _security.Add(security);
        security.Start();
        var options = new ServerOptions
        {
            MaxRequestBytes = config.SocketRequestMaxBytes,
            MaxIdle = config.GetInterval("connections.max.idle.ms"),
            RequestMemory = isBroker ? _brokerRequestMemory : _controllerRequestMemory,
            OnLoginFailed = isBroker ? _rejected.AddLogin : null,
        };
        var listener = await Listener.ReserveAsync(
            endpoint.ListenerName,
            endpoint.Host,
            endpoint.Port,
            security.WrapTransport(reach.TransportOf(endpoint)),
            security.WrapHandler(handler, time),
            options,
            quotas,
            time,
            logger
        );
        _listeners.Add(listener);
        var host = advertised.Host.Length > 0 ? advertised.Host : config.HostName;
        var port = advertised.Port > 0 ? advertised.Port : listener.LocalEndPoint.Port;
        BrokerLogMessages.Listening(logger, endpoint.ListenerName, listener.LocalEndPoint.ToString(), host, port);
        (isBroker ? _brokerEndpoints : _controllerEndpoints).Add(new NodeEndpoint(endpoint.ListenerName, host, port, (short)endpoint.SecurityProtocol));
    }
}
