using System.Globalization;
using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Server.Jvm;
using Barnabas.Server.ZooKeeper;
using Barnabas.Transport;
using Barnabas.Transport.Requests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Verbs.Diagnostics.ZooKeeperShell;

/// <summary>Finds the controller or broker behind a ZooKeeper connection string, and connects to it on first use. Not thread-safe.</summary>
internal sealed class ShellConnection : IAsyncDisposable
{
    private const int DefaultPort = 2181;
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    private readonly VerbContext _context;
    private readonly IReadOnlyList<Node> _servers;
    private readonly Dictionary<string, string> _properties;
    private IMetadataSource? _source;

    /// <param name="context">The command's context.</param>
    /// <param name="servers">Comma-separated <c>host[:port]</c> pairs.</param>
    /// <param name="configFile">A file with client properties, or null.</param>
    public ShellConnection(VerbContext context, string servers, string? configFile)
    {
        _context = context;
        _servers = BootstrapAddresses.Parse("the connection string", [.. servers.Split(',', StringSplitOptions.TrimEntries).Select(WithPort)]);
        _properties = LoginFile.Complete(ToolClients.LoadClientProperties(configFile));
        _properties.Remove("bootstrap.servers");
        _properties.Remove("bootstrap.controllers");
    }

    private static Node LocalBroker => BootstrapAddresses.Parse("bootstrap.servers", [LocalNode.DefaultAddress])[0];

    private bool IsDefaultAddress => _servers is [{ Host: "localhost" or "127.0.0.1" or "::1", Port: DefaultPort }];

    /// <summary>Checks that a server is up. A ZooKeeper stand-in passes even if it has not started a controller, as health checks require.</summary>
    /// <exception cref="VerbException">No server is reachable.</exception>
    public async Task CheckAsync()
    {
        if (_source is not null)
            return;
        foreach (var server in _servers)
            if ((await QueryStatusAsync(server)).Contains(FourLetterWords.Version, StringComparison.Ordinal))
                return;
        _ = await GetSourceAsync();
    }

    /// <exception cref="VerbException">No server is reachable.</exception>
    public async Task<IMetadataSource> GetSourceAsync() => _source ??= await ConnectAsync();

    public ValueTask DisposeAsync() => _source?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static string WithPort(string server) =>
        server.EndsWith(']') || !server.Contains(':', StringComparison.Ordinal)
            ? string.Create(CultureInfo.InvariantCulture, $"{server}:{DefaultPort}")
            : server;

    private async Task<IMetadataSource> ConnectAsync()
    {
        var failures = new List<string>();
        foreach (var server in _servers)
        {
            if (await TryConnectAsync(server, failures) is { } source)
                return await PreferLocalBrokerAsync(source);
            if (await QueryStatusAsync(server) is var status && !status.StartsWith("Zookeeper version", StringComparison.Ordinal))
                continue;
            if (!status.Contains(FourLetterWords.Version, StringComparison.Ordinal))
                throw new VerbException(
                    $"{HostAndPort.Join(server.Host, server.Port)} is an Apache ZooKeeper server. Use ZooKeeper's zkCli.sh, or specify a broker's address."
                );
            // A stand-in that starts its controller on demand closes the first connection.
            if (await TryConnectAsync(server, failures) is { } started)
                return started;
        }

        // Tutorials use this address even if the user has started a KRaft node, which does not listen on it.
        if (IsDefaultAddress && await TryConnectAsync(LocalBroker, failures) is { } local)
        {
            _context.Error.WriteLine(
                $"No controller is running on {HostAndPort.Join(_servers[0].Host, _servers[0].Port)}. Using the broker at {LocalNode.DefaultAddress}."
            );
            return local;
        }

        throw new VerbException(
            $"Cannot connect to {string.Join("; ", failures.Distinct())}. Specify a running controller or broker, with --command-config for TLS or SASL."
        );
    }

    // The shipped server.properties runs its own controller, so the one that a tutorial starts first has no brokers.
    private async Task<IMetadataSource> PreferLocalBrokerAsync(IMetadataSource source)
    {
        if (!IsDefaultAddress || await TryConnectAsync(LocalBroker, []) is not { } local)
            return source;
        if ((await source.ListBrokersAsync(_context.Stop)).Any())
        {
            await local.DisposeAsync();
            return source;
        }

        await source.DisposeAsync();
        _context.Error.WriteLine(
            $"No broker uses the controller on {HostAndPort.Join(_servers[0].Host, _servers[0].Port)}. Using the broker at {LocalNode.DefaultAddress}."
        );
        return local;
    }

    private async Task<IMetadataSource?> TryConnectAsync(Node server, List<string> failures)
    {
        var options = AdminClientOptions.Parse(
            new Dictionary<string, string>(_properties) { ["bootstrap.servers"] = HostAndPort.Join(server.Host, server.Port) }
        );
        var environment = ToolEnvironment.Of(_context);
        try
        {
            await using var probe = new AddressClient(options, environment with { LoggerFactory = NullLoggerFactory.Instance });
            var connection = await probe.ConnectAsync(server.Host, server.Port, ConnectionRole.Regular, _context.Stop);
            // A SASL listener responds to ApiVersions without a login, and closes the connection on any other request.
            if (connection.Versions.Supports(ApiKey.DescribeCluster))
                _ = await connection.SendAsync(new DescribeClusterRequest(), _context.Stop);
            return connection.Versions.Supports(ApiKey.Vote)
                ? new ControllerMetadataSource(new AdminClient(options with { UseControllers = true }, environment))
                : new BrokerMetadataSource(new AdminClient(options, environment), (short)options.SecurityProtocol);
        }
        catch (DisconnectedException error)
        {
            failures.Add($"{HostAndPort.Join(server.Host, server.Port)} ({error.GetBaseException().Message.TrimEnd('.')})");
            return null;
        }
    }

    /// <summary>Returns the start of the response to ZooKeeper's <c>srvr</c> command, or an empty string if there is no response.</summary>
    private async Task<string> QueryStatusAsync(Node server)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_context.Stop);
        timeout.CancelAfter(ProbeTimeout);
        try
        {
            await using var connection = await ToolEnvironment.Of(_context).Transport.ConnectAsync(server.Host, server.Port, timeout.Token);
            await connection.SendAsync(["srvr"u8.ToArray()], timeout.Token);
            var buffer = new byte[256];
            return Encoding.UTF8.GetString(buffer, 0, await connection.ReceiveAsync(buffer, timeout.Token));
        }
        catch (Exception error) when (error is TransportException or OperationCanceledException)
        {
            _context.Stop.ThrowIfCancellationRequested();
            return "";
        }
    }
}
