using Barnabas.Client;
using Barnabas.Configuration;
using Barnabas.Hosting;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Streams.Hosted;

/// <summary>Derives the options of an application from the settings of its cluster.</summary>
internal static class ClusterStreamsOptions
{
    /// <exception cref="ConfigException">A setting is unknown, or a value is missing or invalid.</exception>
    public static StreamsOptions Read(ClusterSettings cluster, IServiceProvider services, Func<StreamsOptions, StreamsOptions>? configure)
    {
        var settings = cluster.Section is { } section ? StreamsOptions.ReadSharedSettings(section) : [];
        // The addresses and the login may be configured only in code, or only in the subsection of another client.
        var connection = new Lazy<ClientOptions>(() => cluster.InternalAdmin(services));
        if (!settings.ContainsKey("bootstrap.servers"))
            settings["bootstrap.servers"] = string.Join(',', connection.Value.BootstrapServers);
        settings.TryAdd("application.id", "");
        var options = StreamsOptions.FromSettings(settings);
        options = configure?.Invoke(options) ?? options;
        if (options.ApplicationId.Length == 0)
            throw new ConfigException("The Streams application has no ID. Set Streams:ApplicationId in the cluster's section, or in the configure function.");
        var hasSecurity = options.Properties.Keys.Any(static name => name.EndsWith("security.protocol", StringComparison.Ordinal));
        var own = options.ConfigureClients;
        return options with { ConfigureClients = Configure };

        ClientOptions Configure(ClientOptions client)
        {
            if (!hasSecurity && HasOtherSubsection(cluster) && connection.Value is { SecurityProtocol: not Client.SecurityProtocol.Plaintext } secure)
                client = client with { SecurityProtocol = secure.SecurityProtocol, SslProperties = secure.SslProperties, Sasl = secure.Sasl };
            client = cluster.Change(client, services);
            return own is null ? client : own(client);
        }
    }

    private static bool HasOtherSubsection(ClusterSettings cluster) =>
        cluster.Section is { } section && ((string[])["Admin", "Consumer", "Producer"]).Any(name => section.GetSection(name).Exists());
}
