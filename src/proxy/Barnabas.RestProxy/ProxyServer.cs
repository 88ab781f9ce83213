using Barnabas.Client;
using Barnabas.Protocol.Threading;
using Barnabas.RestProxy.Callers;
using Barnabas.RestProxy.Records;
using Barnabas.RestProxy.Rest;
using Barnabas.Transport;
using Barnabas.Transport.Tls;
using Barnabas.Web;
using Barnabas.Web.Rest;
using Microsoft.Extensions.Logging;

namespace Barnabas.RestProxy;

/// <summary>A running REST Proxy. It stores nothing, and starts even if the cluster is unreachable.</summary>
internal sealed class ProxyServer(HttpServer http, CallerAccess callers, SchemaEncoder? schemas, IReadOnlyList<string> addresses, TimeProvider time)
    : IAsyncDisposable
{
    public const string Category = "Barnabas.RestProxy";

    /// <summary>How long shutdown waits for acknowledgements.</summary>
    public static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    private bool _isDisposed;

    /// <summary>The listeners' URLs, with the ports that were bound.</summary>
    public IReadOnlyList<string> Addresses { get; } = addresses;

    /// <summary>The expiry of the certificate of each HTTPS listener.</summary>
    public IEnumerable<(string Address, DateTimeOffset Expiry)> Certificates =>
        Addresses.Where(address => address.StartsWith("https:", StringComparison.Ordinal)).Select(address => (address, Tls!.CertificateExpiry!.Value));

    private TlsContext? Tls { get; init; }

    /// <param name="properties">The contents of <c>kafka-rest.properties</c>.</param>
    /// <param name="environment">The environment of the Kafka clients.</param>
    /// <param name="httpTransport">The transport of the listeners.</param>
    /// <exception cref="Configuration.ConfigException">A setting is invalid.</exception>
    /// <exception cref="IOException">A port is in use.</exception>
    public static async Task<ProxyServer> StartAsync(IReadOnlyDictionary<string, string> properties, ClientEnvironment environment, ITransport httpTransport)
    {
        OneThread.LeaveCallersContext();
        var (time, logger) = (environment.Time, environment.LoggerFactory.CreateLogger(Category));
        var options = ProxyOptions.Parse(properties, environment.Memory, time, logger);
        var callers = await CallerAccess.CreateAsync(options, environment, logger);
        SchemaEncoder? schemas = null;
        try
        {
            schemas = options.Schemas is null ? null : new SchemaEncoder(options.Schemas, environment.Memory, time);
            var (rest, routes) = (options.Rest, new RouteTable());
            new ProduceRoutes(options.Limits, schemas, environment.Random, logger).Map(routes);
            MetadataRoutes.Map(routes);
            var handler = new HeaderHandler(new ProxyHandler(routes, callers), rest.Headers, rest.Origins, time);
            var server = new HttpServerOptions
            {
                Name = "REST Proxy",
                Guard = rest.Guard,
                RequestLevel = LogLevel.Debug,
                Limits = options.Limits,
            };
            var sockets = await RestListener.BindAsync(rest.Listeners, rest.Tls, httpTransport, logger);
            var http = await HttpServer.StartAsync(sockets, handler, server, time, logger);
            var addresses = rest.Listeners.Zip(http.EndPoints, (listener, bound) => listener.AddressOf(bound)).ToList();
            ProxyLogMessages.Started(logger, string.Join(", ", addresses));
            return new ProxyServer(http, callers, schemas, addresses, time) { Tls = rest.Tls };
        }
        catch
        {
            schemas?.Dispose();
            await callers.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops accepting requests, and responds to those in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        OneThread.LeaveCallersContext();
        if (Interlocked.Exchange(ref _isDisposed, true))
            return;
        var stopped = http.DisposeAsync().AsTask();
        await stopped.WaitAsync(DrainTimeout, time).Ended();

        // This fails the remaining records while their connections are still open, so that the callers receive the results.
        await callers.DisposeAsync();
        await stopped;
        schemas?.Dispose();
    }
}
