using Barnabas.Client;
using Barnabas.Protocol.Threading;
using Barnabas.Registry.Rest;
using Barnabas.Registry.State;
using Barnabas.Registry.Store;
using Barnabas.Registry.Telemetry;
using Barnabas.Transport;
using Barnabas.Web;
using Barnabas.Web.Rest;
using Microsoft.Extensions.Logging;

namespace Barnabas.Registry;

/// <summary>A running schema registry instance.</summary>
internal sealed class RegistryServer(SchemaStore store, HttpServer http, IReadOnlyList<string> addresses, RegistryMetrics metrics) : IAsyncDisposable
{
    private bool _isDisposed;

    /// <summary>The listeners' URLs, with the ports that were bound.</summary>
    public IReadOnlyList<string> Addresses { get; } = addresses;

    public RegistryMetrics Metrics { get; } = metrics;

    /// <summary>Loads the schemas topic, and then starts to listen.</summary>
    /// <param name="properties">The contents of <c>schema-registry.properties</c>.</param>
    /// <param name="environment">The environment of the Kafka clients.</param>
    /// <param name="httpTransport">The transport of the listeners.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="Configuration.ConfigException">A setting is invalid.</exception>
    /// <exception cref="RegistryException">The topic is unusable.</exception>
    /// <exception cref="IOException">A port is in use.</exception>
    public static async Task<RegistryServer> StartAsync(
        IReadOnlyDictionary<string, string> properties,
        ClientEnvironment environment,
        ITransport httpTransport,
        CancellationToken cancellationToken
    )
    {
        OneThread.LeaveCallersContext();
        var (time, logger) = (environment.Time, environment.LoggerFactory.CreateLogger("Barnabas.Registry"));
        var options = RegistryOptions.Parse(properties, environment, logger);
        var store = await SchemaStore.OpenAsync(options.Store, new RegistryState(options.DefaultLevel), environment, cancellationToken);
        try
        {
            var rest = options.Rest;
            var handler = new HeaderHandler(new RegistryHandler(store, options, environment.Memory, time, logger), rest.Headers, rest.Origins, time);
            var server = new HttpServerOptions
            {
                Name = "schema registry",
                Guard = rest.Guard,
                RequestLevel = LogLevel.Debug,
                // Every producer and consumer keeps a connection open.
                Limits = new HttpLimits
                {
                    BodyBytes = options.MaxRequestBytes,
                    Connections = 4_000,
                    Budget = new RequestBudget(environment.Memory, long.MaxValue),
                },
            };
            var sockets = await RestListener.BindAsync(rest.Listeners, rest.Tls, httpTransport, logger);
            var requests = new RequestCounter(handler, time);
            var http = await HttpServer.StartAsync(sockets, requests, server, time, logger);
            var addresses = rest.Listeners.Zip(http.EndPoints, (listener, bound) => listener.AddressOf(bound)).ToList();
            RegistryLogMessages.Started(logger, string.Join(", ", addresses));
            return new RegistryServer(store, http, addresses, new RegistryMetrics(store, requests, options.Store.MaxBytes, addresses, rest.Tls));
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        OneThread.LeaveCallersContext();
        if (Interlocked.Exchange(ref _isDisposed, true))
            return;
        await http.DisposeAsync();
        await store.DisposeAsync();
    }
}
