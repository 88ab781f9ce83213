using Barnabas.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds clusters by the name of their connection, as .NET Aspire's client integrations do.</summary>
public static class BarnabasHostBuilder
{
    /// <summary>
    /// Adds a cluster and its health check, <c>barnabas.NAME</c>. Its settings come from the section <c>Kafka</c>, its subsection <c>Kafka:NAME</c> and
    /// <c>ConnectionStrings:NAME</c>; later ones take precedence. The connection string is a list of addresses, or settings such as
    /// <c>BootstrapServers=host:9092;SecurityProtocol=Ssl</c>.
    /// </summary>
    public static BarnabasBuilder AddBarnabasClient(this IHostApplicationBuilder builder, string connectionName) =>
        Add(builder, connectionName, isKeyed: false);

    /// <summary>Like <see cref="AddBarnabasClient"/>, but the producers and the admin client are keyed services, with the connection name as the key.</summary>
    public static BarnabasBuilder AddKeyedBarnabasClient(this IHostApplicationBuilder builder, string connectionName) =>
        Add(builder, connectionName, isKeyed: true);

    private static BarnabasBuilder Add(IHostApplicationBuilder builder, string connectionName, bool isKeyed)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionName);
        var name = isKeyed ? connectionName : null;
        if (ClusterSettings.Named(name, builder.Services).FirstOrDefault(static other => other.ConnectionName is not null) is { } earlier)
        {
            return earlier.ConnectionName == connectionName
                ? new(builder.Services, earlier)
                : throw new InvalidOperationException(
                    $"'{earlier.ConnectionName}' is already the default connection. Add '{connectionName}' with AddKeyedBarnabasClient."
                );
        }

        var cluster = new ClusterSettings(name, () => NamedConnection.Read(builder.Configuration, connectionName, isKeyed), "")
        {
            ConnectionName = connectionName,
        };
        BarnabasServices.AddCheck(builder.Services.AddHealthChecks(), $"barnabas.{connectionName}", new(name), null, null);
        return BarnabasServices.Add(builder.Services, cluster);
    }
}
