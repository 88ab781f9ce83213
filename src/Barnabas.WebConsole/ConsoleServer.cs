using System.Globalization;
using System.Net;
using Barnabas.Client;
using Barnabas.Transport;
using Barnabas.Web;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Pages;
using Barnabas.WebConsole.Routes;
using Barnabas.WebConsole.Visitors;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole;

/// <summary>
/// The web console: shows and steers any cluster that speaks Kafka's protocol, through the client alone. Who can reach it may do what its user may, or has to
/// sign in; so it is for this machine unless it listens elsewhere.
/// </summary>
public sealed class ConsoleServer : IAsyncDisposable
{
    private static readonly string[] LocalNames = ["localhost", "127.0.0.1", "[::1]"];

    // A record that is written by hand, or a connector's configuration.
    private static readonly HttpServerOptions Server =
        new() { Name = "web console", Limits = new HttpLimits { BodyBytes = 2 * 1024 * 1024 }, RequestLevel = LogLevel.Debug };

    private readonly HttpServer _server;
    private readonly VisitorList _visitors;
    private readonly ConnectWorker? _worker;

    private ConsoleServer(HttpServer server, VisitorList visitors, ConnectWorker? worker) => (_server, _visitors, _worker) = (server, visitors, worker);

    /// <summary>Where it listens.</summary>
    public IPEndPoint EndPoint => _server.EndPoints[0];

    /// <summary>Answers from then on. Owns the listener.</summary>
    /// <param name="host">The name that browsers call it by; where it is this machine's, they may use no other one.</param>
    /// <param name="listener">Where it listens.</param>
    /// <param name="options">What it shows.</param>
    /// <param name="environment">How the cluster is reached; the clock and the log.</param>
    /// <exception cref="Configuration.ConfigException">A property is invalid.</exception>
    public static async Task<ConsoleServer> StartAsync(string host, ITransportListener listener, ConsoleOptions options, ClientEnvironment environment)
    {
        ArgumentNullException.ThrowIfNull(listener);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(environment);
        var visitors = new VisitorList(options.Properties, environment);
        var worker = options.Connect is null ? null : new ConnectWorker(options.Connect, environment.Time);
        var names = IPAddress.IsLoopback(listener.LocalEndPoint.Address) || LocalNames.Contains(host, StringComparer.OrdinalIgnoreCase)
            ? LocalNames.Append(host).Distinct().ToList()
            : null;
        // Browsers share the cookies of all ports of a machine.
        var cookie = string.Create(CultureInfo.InvariantCulture, $"barnabas-{listener.LocalEndPoint.Port}");
        var handler = new ConsoleHandler(new PageFolder(options.Pages), visitors, worker, options, names, cookie);
        return new ConsoleServer(
            await HttpServer.StartAsync([listener], handler, Server, environment.Time, environment.LoggerFactory.CreateLogger("Barnabas.WebConsole")), visitors,
            worker);
    }

    /// <summary>Returns when the cluster has answered; at once where visitors have to sign in first.</summary>
    /// <exception cref="Protocol.KafkaException">It does not, or refuses.</exception>
    public Task CheckAsync(CancellationToken stop) => _visitors.Find(null)?.Admin.DescribeClusterAsync(cancellationToken: stop) ?? Task.CompletedTask;

    /// <summary>Ends it.</summary>
    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _visitors.DisposeAsync();
        _worker?.Dispose();
    }
}
