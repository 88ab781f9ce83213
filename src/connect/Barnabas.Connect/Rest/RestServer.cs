using Barnabas.Configuration;
using Barnabas.Connect.Distributed;
using Barnabas.Connect.Herding;
using Barnabas.Transport;
using Barnabas.Transport.Tls;
using Barnabas.Web;
using Barnabas.Web.Guard;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Rest;

/// <summary>Serves the REST API, and <c>/admin</c> separately if it has its own listeners. Returns 503 until a herder is attached.</summary>
internal sealed class RestServer : IAsyncDisposable
{
    private readonly HerderHandle _handle = new();
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly IHttpStack _http;
    private readonly List<IAsyncDisposable> _servers = [];
    private readonly List<(string Address, TlsContext Tls)> _secured = [];

    private RestServer(IHttpStack http, TimeProvider time, ILogger logger)
    {
        _http = http;
        _time = time;
        _logger = logger;
    }

    /// <summary>The listening addresses, with the ports that were bound.</summary>
    public IReadOnlyCollection<string> Addresses { get; private set; } = [];

    /// <summary>The addresses of the separate <c>/admin</c> listeners, if any.</summary>
    public IReadOnlyCollection<string> AdminAddresses { get; private set; } = [];

    /// <summary>The expiry of the certificate of each HTTPS listener.</summary>
    public IEnumerable<(string Address, DateTimeOffset Expiry)> Certificates => _secured.Select(one => (one.Address, one.Tls.CertificateExpiry!.Value));

    /// <summary>Starts to listen.</summary>
    /// <exception cref="IOException">A port is in use.</exception>
    public static async Task<RestServer> StartAsync(RestOptions options, IHttpStack http, ITransport transport, TimeProvider time, ILogger logger)
    {
        var server = new RestServer(http, time, logger);
        try
        {
            var handler = new HeaderHandler(
                server.Handler(server.Routes(withAdmin: options.AdminListeners is null), options),
                options.Headers,
                options.Origins,
                time
            );
            server.Addresses = await server.ServeAsync("REST API", options.Listeners, options.Tls, options.Guard, handler, transport);
            if (options.AdminListeners is { Count: > 0 } adminListeners)
                server.AdminAddresses = await server.ServeAsync(
                    "admin REST API",
                    adminListeners,
                    options.AdminTls,
                    options.AdminGuard,
                    server.Handler(server.AdminRoutes(), options),
                    transport
                );
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a server that has only the given routes, which must authenticate their callers.</summary>
    /// <exception cref="IOException">A port is in use.</exception>
    public static async Task<RestServer> StartInternalAsync(
        RestOptions options,
        RouteTable routes,
        IHttpStack http,
        ITransport transport,
        TimeProvider time,
        ILogger logger
    )
    {
        var server = new RestServer(http, time, logger);
        var handler = new HeaderHandler(server.Handler(routes, options), options.Headers, options.Origins, time);
        server.Addresses = await server.ServeAsync("internal REST API", options.Listeners, options.Tls, options.Guard, handler, transport);
        return server;
    }

    /// <summary>Starts to handle requests with the herder.</summary>
    public void Attach(Herder herder, WorkerClient? others, string? clusterId)
    {
        _handle.ForwardingClient = others;
        _handle.ClusterId = clusterId;
        _handle.Attach(herder);
    }

    /// <summary>Returns 503 until another herder is attached.</summary>
    public void Detach() => _handle.Detach();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    private RestHandler Handler(RouteTable routes, RestOptions options) => new(routes, options.Users, _handle, _logger);

    private RouteTable Routes(bool withAdmin)
    {
        var routes = withAdmin ? AdminRoutes() : new RouteTable();
        ConnectorRoutes.Map(routes, _handle);
        OffsetRoutes.Map(routes, _handle);
        InternalRoutes.Map(routes, _handle);
        WorkerRoutes.Map(routes, _handle);
        return routes;
    }

    private RouteTable AdminRoutes()
    {
        var routes = new RouteTable();
        LoggerRoutes.Map(routes, _handle);
        return routes;
    }

    private async Task<IReadOnlyCollection<string>> ServeAsync(
        string name,
        IReadOnlyList<RestListener> listeners,
        TlsContext? tls,
        RequestGuard guard,
        IHttpHandler handler,
        ITransport transport
    )
    {
        var bound = await RestListener.BindAsync(listeners, tls, transport, _logger);
        _servers.Add(await _http.ServeAsync(bound, handler, new HttpServerOptions { Name = name, Guard = guard }, _time, _logger));
        List<string> addresses = [.. listeners.Zip(bound, (listener, socket) => listener.AddressOf(socket.LocalEndPoint))];
        _secured.AddRange(addresses.Where((_, index) => listeners[index].IsTls).Select(address => (address, tls!)));
        return addresses;
    }
}
