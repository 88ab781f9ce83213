using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Client;
using Barnabas.Server;
using Barnabas.Transport;
using Barnabas.Transport.Sockets;
using Barnabas.Transport.Tls;
using Barnabas.WebConsole;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>The listener of a web console, the addresses under which browsers reach it, and the name that it shows.</summary>
internal sealed record ConsoleListener(string Host, int Port, ConsoleAddress Address)
{
    public const string AllowedHostsHelp =
        "Comma-separated host names that browsers may use for the console in addition to localhost, or * for all. "
        + "If unset, a console without sign-in rejects public DNS names.";

    public const string TrustedProxiesHelp = "Comma-separated addresses or subnets of the proxies whose X-Forwarded-For header identifies the client.";

    public const string ClusterNameHelp = "The cluster's name on every page of the console. Defaults to the address of a broker.";

    /// <summary>The host and port of the metrics listener, or null.</summary>
    public string? MetricsAddress { get; init; }

    /// <summary>The TLS properties, or null for plain HTTP.</summary>
    private IReadOnlyDictionary<string, string>? Tls { get; init; }

    private string? ClusterName { get; init; }

    /// <exception cref="VerbException">The path, a host name or a proxy address is invalid.</exception>
    public static ConsoleAddress ParseAddress(string basePath, IEnumerable<string> allowedHosts, IEnumerable<string> trustedProxies)
    {
        try
        {
            return ConsoleAddress.Parse(basePath, allowedHosts).WithTrustedProxies(trustedProxies);
        }
        catch (FormatException error)
        {
            throw new VerbException(error.Message, error);
        }
    }

    /// <summary>Loads the TLS properties, and checks them before anything is started.</summary>
    /// <param name="file">The properties file, or null for plain HTTP.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="HostException">The file is missing or invalid.</exception>
    public ConsoleListener WithTls(string? file, TimeProvider time) => file is null ? this : ConfigFile.Read(file, properties => WithTls(properties, time));

    /// <exception cref="Barnabas.Configuration.ConfigException">The TLS properties are invalid.</exception>
    public ConsoleListener WithTls(IReadOnlyDictionary<string, string> properties, TimeProvider time)
    {
        _ = ConsoleTls.CreateContext(properties, time, NullLogger.Instance);
        return this with { Tls = properties };
    }

    /// <exception cref="VerbException">The name is empty or too long.</exception>
    public ConsoleListener WithClusterName(string? name) =>
        name?.Trim() is { Length: 0 or > ClusterList.MaxNameLength }
            ? throw new VerbException($"The cluster name must have 1 to {ClusterList.MaxNameLength} characters")
            : this with
            {
                ClusterName = name?.Trim(),
            };

    /// <summary>Creates the listener's transport, and its TLS context if it serves HTTPS.</summary>
    public (ITransport Transport, TlsContext? Tls) CreateTransport(ClientEnvironment environment)
    {
        if (Tls is null)
            return (new SocketTransport(), null);
        var logger = environment.LoggerFactory.CreateLogger("Barnabas.WebConsole");
        var tls = ConsoleTls.CreateContext(Tls, environment.Time, logger);
        return (new TlsTransport(new SocketTransport(), tls, logger), tls);
    }

    /// <summary>Binds the listener of a console that has its own process, and its metrics listener if it has one.</summary>
    public async Task<(ITransportListener Listener, IAsyncDisposable? Metrics)> ListenAsync(ClientEnvironment environment)
    {
        var (transport, tls) = CreateTransport(environment);
        var listener = await transport.ListenAsync(Host, Port);
        var url = UrlOf(listener);
        return (listener, await ServiceMetrics.StartAsync(MetricsAddress, () => CertificatesOf(url, tls), environment));
    }

    public static IEnumerable<(string Address, DateTimeOffset Expiry)> CertificatesOf(string url, TlsContext? tls) =>
        tls?.CertificateExpiry is { } expiry ? [(url, expiry)] : [];

    public ConsoleOptions Apply(ConsoleOptions options) => options with { Address = Address, IsHttps = Tls is not null, ClusterName = ClusterName };

    public string UrlOf(ITransportListener bound) =>
        string.Create(CultureInfo.InvariantCulture, $"{(Tls is null ? "http" : "https")}://{Host}:{bound.LocalEndPoint.Port}{Address.BasePath}");
}
