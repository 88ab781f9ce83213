using Barnabas.Broker.Telemetry;
using Barnabas.Client;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>The metrics listener of a REST Proxy or a console, which exports the expiry of its certificates and the metrics of its process.</summary>
internal static class ServiceMetrics
{
    /// <summary>Returns null if the address is null or empty.</summary>
    /// <exception cref="Configuration.ConfigException">The address is invalid.</exception>
    /// <exception cref="Transport.TransportException">The address cannot be bound.</exception>
    public static async Task<TelemetryEndpoint?> StartAsync(
        string? address,
        Func<IEnumerable<(string Address, DateTimeOffset Expiry)>> certificates,
        ClientEnvironment environment
    )
    {
        if (string.IsNullOrWhiteSpace(address))
            return null;
        var process = new ProcessMetrics(environment.Time);
        return await TelemetryEndpoint.StartAsync(
            address.Trim(),
            environment.Transport,
            () => PrometheusText.Write([.. Of(certificates()), .. process.Read()]),
            notReady: null,
            environment.Time,
            environment.LoggerFactory.CreateLogger("Barnabas.Telemetry")
        );
    }

    public static IEnumerable<MetricSample> Of(IEnumerable<(string Address, DateTimeOffset Expiry)> certificates) =>
        certificates.Select(one => CertificateMetrics.Expiry(one.Address, one.Expiry));
}
