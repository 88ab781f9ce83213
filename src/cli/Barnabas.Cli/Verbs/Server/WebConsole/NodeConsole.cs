using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Node;
using Barnabas.Cli.Framework;
using Barnabas.Configuration;
using Barnabas.Protocol.Threading;
using Barnabas.Server;
using Barnabas.Transport;
using Barnabas.Transport.Tls;
using Barnabas.WebConsole;
using Microsoft.Extensions.Logging;
using ClientEnvironment = Barnabas.Client.ClientEnvironment;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>The web console embedded in a node's process. Only the listening socket exists until the first connection arrives.</summary>
internal sealed class NodeConsole : IAsyncDisposable
{
    private readonly ITransportListener _listener;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _serving;

    private NodeConsole(ConsoleListener settings, ITransportListener listener, Func<ConsoleOptions> options, ClientEnvironment environment, Action visited)
    {
        (_listener, Address) = (listener, settings.UrlOf(listener));
        _serving = ServeAsync(settings.Host, () => settings.Apply(options()), environment, visited);
    }

    /// <summary>The console's URL.</summary>
    public string Address { get; }

    /// <summary>The expiry of the console's certificate, if it serves HTTPS.</summary>
    public IEnumerable<(string Address, DateTimeOffset Expiry)> Certificates => ConsoleListener.CertificatesOf(Address, Tls);

    private TlsContext? Tls { get; init; }

    /// <summary>Starts listening. Falls back to another port if the requested one is in use.</summary>
    /// <param name="settings">The listener.</param>
    /// <param name="isInContainer">Whether to bind all interfaces for a published container port, unless the URL's host is a loopback IP address.</param>
    /// <param name="options">Creates the console options. Called on the first connection.</param>
    /// <param name="environment">The transport, clock and loggers for connecting to the node.</param>
    /// <param name="visited">Called on the first connection.</param>
    /// <exception cref="TransportException">The address cannot be bound.</exception>
    public static async Task<NodeConsole> StartAsync(
        ConsoleListener settings,
        bool isInContainer,
        Func<ConsoleOptions> options,
        ClientEnvironment environment,
        Action visited
    )
    {
        var (transport, tls) = settings.CreateTransport(environment);
        var host = isInContainer && !(IPAddress.TryParse(settings.Host, out var address) && IPAddress.IsLoopback(address)) ? "0.0.0.0" : settings.Host;
        ITransportListener listener;
        try
        {
            listener = await transport.ListenAsync(host, settings.Port);
        }
        catch (TransportException) when (settings.Port != 0)
        {
            listener = await transport.ListenAsync(host, 0);
        }
        return new NodeConsole(settings, listener, options, environment, visited) { Tls = tls };
    }

    /// <summary>The options of a node's console.</summary>
    /// <param name="context">The process.</param>
    /// <param name="node">The node.</param>
    /// <param name="access">The listener and the credentials that the console may use.</param>
    /// <param name="connect">The URL of the Kafka Connect REST API, or null if there is no worker.</param>
    public static ConsoleOptions OptionsOf(VerbContext context, BrokerNode node, NodeConsoleAccess access, string? connect) =>
        new()
        {
            Pages = ConsolePages.FolderOf(context),
            Properties = ClientPropertiesOf(node, access),
            Connect = connect is null ? null : new Uri(connect.TrimEnd('/') + "/"),
            LockedRecords = access.MayReadNodeState ? node.CountLockedRecords : null,
            RejectedRequests = access.MayReadNodeState ? node.Core.RejectedRequests.Recent : null,
        };

    /// <summary>The properties of a client that connects to the node.</summary>
    public static Dictionary<string, string> ClientPropertiesOf(BrokerNode node, NodeConsoleAccess access)
    {
        var endpoint = node.Endpoints.FirstOrDefault(one => one.Name == access.Listener)
            ?? throw new ConfigException($"The listener {access.Listener} is not in advertised.listeners.");
        var host = endpoint.Host.Contains(':', StringComparison.Ordinal) ? $"[{endpoint.Host}]" : endpoint.Host;
        return new(access.Properties) { ["bootstrap.servers"] = string.Create(CultureInfo.InvariantCulture, $"{host}:{endpoint.Port}") };
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _serving;
        await _listener.DisposeAsync();
        _stopping.Dispose();
    }

    private async Task ServeAsync(string host, Func<ConsoleOptions> options, ClientEnvironment environment, Action visited)
    {
        ITransportConnection first;
        try
        {
            first = await _listener.AcceptAsync(_stopping.Token);
        }
        catch (Exception error) when (error is OperationCanceledException or TransportException)
        {
            return;
        }
        visited();
        await RunAsync(host, new Listener(_listener, first), options, environment);
    }

    // A separate method, so that the web server is not loaded until the first connection.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private async Task RunAsync(string host, Listener listener, Func<ConsoleOptions> options, ClientEnvironment environment)
    {
        try
        {
            await using var server = await ConsoleServer.StartAsync(host, listener, options(), environment);
            await Task.Delay(Timeout.InfiniteTimeSpan, environment.Time, _stopping.Token).Ended();
        }
        catch (ConfigException error)
        {
            ServerLogMessages.ConsoleNotStarted(environment.LoggerFactory.CreateLogger("Barnabas.WebConsole"), error.Message);
        }
    }

    /// <summary>Wraps a listener to return an already accepted connection first.</summary>
    private sealed class Listener(ITransportListener listener, ITransportConnection first) : ITransportListener
    {
        private ITransportConnection? _first = first;

        public IPEndPoint LocalEndPoint => listener.LocalEndPoint;

        public ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken) =>
            Interlocked.Exchange(ref _first, null) is { } waiting ? ValueTask.FromResult(waiting) : listener.AcceptAsync(cancellationToken);

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }
}
